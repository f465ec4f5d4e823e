package cluster

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// Requests of other nodes: Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), FetchSnapshot
// (59) and Fetch of the metadata log are the quorum's; AlterPartition (56), BrokerRegistration
// (62), BrokerHeartbeat (63), AllocateProducerIds (67), ControllerRegistration (70) and
// UpdateRaftVoter (82) are for the active controller, and so is what clients ask of a node that is
// none, in an Envelope (58). They come in at the listener for controllers, which shard 0 has alone.

func (s *Manager) vote(t *task.Task, _ *session.Request, body *kmsg.VoteRequest) kmsg.Response {
	return s.quorum.Vote(t, body)
}

func (s *Manager) beginQuorumEpoch(t *task.Task, _ *session.Request,
	body *kmsg.BeginQuorumEpochRequest) kmsg.Response {
	return s.quorum.BeginEpoch(t, body)
}

func (s *Manager) endQuorumEpoch(t *task.Task, _ *session.Request,
	body *kmsg.EndQuorumEpochRequest) kmsg.Response {
	return s.quorum.EndEpoch(t, body)
}

func (s *Manager) fetchSnapshot(t *task.Task, q *session.Request,
	body *kmsg.FetchSnapshotRequest) kmsg.Response {
	response := s.quorum.FetchSnapshot(t, body)
	s.quorum.WatchTransfer(q.Session.Conn, kafka.BrokerID(body.ReplicaID), response)
	return response
}

// handleBrokerRequest answers a broker's request if this node is the active controller. Nobody sends it
// on: the broker has to know who is.
func (s *Manager) handleBrokerRequest(t *task.Task, q *session.Request) kmsg.Response {
	switch body := q.Body.(type) {
	case *kmsg.BrokerRegistrationRequest:
		q.Session.Broker = kafka.BrokerID(body.BrokerID)
	case *kmsg.BrokerHeartbeatRequest:
		q.Session.Broker = kafka.BrokerID(body.BrokerID)
	}
	return s.handleLocally(t, q.Caller, q.Body)
}

// BeginPeerFetch answers a Fetch of the metadata log.
func (s *Manager) BeginPeerFetch(k session.Ticket, r session.RawRequest) {
	request := &wire.FetchRequest{}
	if err := request.Parse(r.Header.Version, r.Body); err != nil {
		r.Frame.Release()
		k.Disconnect()
		return
	}
	if s.Node.Authorization != nil &&
		!k.Session.Authorize(wire.KeyFetch, acl.Cluster, acl.ClusterName) {
		rejection := &kmsg.FetchResponse{ErrorCode: int16(kafka.ErrClusterAuthorizationFailed)}
		r.Frame.Release()
		k.RespondKmsg(rejection, r.Header.Version, r.Header.CorrelationID)
		return
	}
	s.World.Loop.Spawn("Fetch of the metadata", func(t *task.Task) {
		defer r.Frame.Release()
		response := s.quorum.Fetch(t, request)
		s.quorum.WatchTransfer(k.Session.Conn, request.ReplicaID, response)
		k.RespondKmsg(response, r.Header.Version, r.Header.CorrelationID)
	})
}

// metadataTag is a tag of the answer to an Envelope, which Apache Kafka passes over: up to where
// the metadata are that the answer speaks of. Whoever asked the client's broker next shall find
// them there.
const metadataTag = 10_000

// envelope answers a client's request that another broker has sent on.
func (s *Manager) envelope(t *task.Task, _ *session.Request,
	body *kmsg.EnvelopeRequest) kmsg.Response {
	response := kmsg.NewPtrEnvelopeResponse()
	principal, ok := parsePrincipal(body.RequestPrincipal)
	if !ok {
		response.ErrorCode = int16(kafka.ErrPrincipalDeserializationFailure)
		return response
	}
	header, inner, err := wire.ParseRequestHeader(body.RequestData)
	if err != nil {
		response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
		return response
	}
	c := s.controller
	if c == nil {
		response.ErrorCode = int16(kafka.ErrNotController)
		return response
	}
	var q kmsg.Request
	if _, decided := c.decisions[header.Key]; decided { // ParseKmsg does not know all other keys
		q, err = wire.ParseKmsg(header.Key, header.Version, inner)
	}
	if q == nil || err != nil {
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	caller := &kafka.Caller{Principal: principal, ClientID: string(header.ClientID),
		Host: string(body.ClientHostAddress)}
	reply := c.handleForwarded(t, caller, q)
	if reply == nil {
		return nil
	}
	frame := wire.AppendKmsgResponse(nil, reply, header.Version, header.CorrelationID)
	response.ResponseData = frame[4:]
	response.UnknownTags.Set(metadataTag,
		binary.BigEndian.AppendUint64(nil, uint64(c.image.Provenance().LastOffset)))
	return response
}
