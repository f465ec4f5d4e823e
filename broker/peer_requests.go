package broker

import (
	"encoding/binary"

	"odradek/core/acl"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests of other nodes: Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), FetchSnapshot
// (59) and Fetch of the metadata log are the quorum's; AlterPartition (56), BrokerRegistration
// (62), BrokerHeartbeat (63), AllocateProducerIds (67), ControllerRegistration (70) and
// UpdateRaftVoter (82) are for the active controller, and so is what clients ask of a node that is
// none, in an Envelope (58). They come in at the listener for controllers, which shard 0 has alone.

// listenForPeers opens the listener for controllers, and lets everybody in at once.
func (s *Shard) listenForPeers() error {
	l := s.node.Cluster.Controllers
	_, err := s.listenWith(l.Address(), &door{shard: s, listener: l.Name, peers: true})
	return err
}

func (s *Shard) vote(t *task.Task, _ *request, body *kmsg.VoteRequest) kmsg.Response {
	return s.quorum.Vote(t, body)
}

func (s *Shard) beginQuorumEpoch(t *task.Task, _ *request,
	body *kmsg.BeginQuorumEpochRequest) kmsg.Response {
	return s.quorum.BeginEpoch(t, body)
}

func (s *Shard) endQuorumEpoch(t *task.Task, _ *request,
	body *kmsg.EndQuorumEpochRequest) kmsg.Response {
	return s.quorum.EndEpoch(t, body)
}

func (s *Shard) fetchSnapshot(t *task.Task, q *request,
	body *kmsg.FetchSnapshotRequest) kmsg.Response {
	response := s.quorum.FetchSnapshot(t, body)
	s.quorum.WatchTransfer(q.session.conn, kafka.BrokerID(body.ReplicaID), response)
	return response
}

// atController answers a broker's request if this node is the active controller. Nobody sends it
// on: the broker has to know who is.
func (s *Shard) atController(t *task.Task, q *request) kmsg.Response {
	switch body := q.body.(type) {
	case *kmsg.BrokerRegistrationRequest:
		q.session.broker = kafka.BrokerID(body.BrokerID)
	case *kmsg.BrokerHeartbeatRequest:
		q.session.broker = kafka.BrokerID(body.BrokerID)
	}
	return s.decideHere(t, q.caller, q.body)
}

// beginPeerFetch answers a Fetch of the metadata log.
func (s *Shard) beginPeerFetch(k ticket, r heldRequest) {
	asked := &wire.FetchRequest{}
	if err := asked.Parse(r.header.Version, r.body); err != nil {
		r.frame.Release()
		k.hangUp()
		return
	}
	if s.node.Authorization != nil && !k.session.may(wire.KeyFetch, acl.Cluster, acl.ClusterName) {
		refusal := &kmsg.FetchResponse{ErrorCode: int16(kafka.ErrClusterAuthorizationFailed)}
		r.frame.Release()
		k.answerKmsg(refusal, r.header.Version, r.header.CorrelationID)
		return
	}
	s.world.Loop.Spawn("Fetch of the metadata", func(t *task.Task) {
		defer r.frame.Release()
		response := s.quorum.Fetch(t, asked)
		s.quorum.WatchTransfer(k.session.conn, asked.ReplicaID, response)
		k.answerKmsg(response, r.header.Version, r.header.CorrelationID)
	})
}

// metadataTag is a tag of the answer to an Envelope, which Apache Kafka passes over: up to where
// the metadata are that the answer speaks of. Whoever asked the client's broker next shall find
// them there.
const metadataTag = 10_000

// envelope answers a client's request that another broker has sent on.
func (s *Shard) envelope(t *task.Task, _ *request, body *kmsg.EnvelopeRequest) kmsg.Response {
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
	answer := c.answerForwarded(t, caller, q)
	if answer == nil {
		return nil
	}
	frame := wire.AppendKmsgResponse(nil, answer, header.Version, header.CorrelationID)
	response.ResponseData = frame[4:]
	response.UnknownTags.Set(metadataTag,
		binary.BigEndian.AppendUint64(nil, uint64(c.image.Provenance().LastOffset)))
	return response
}

var _ env.Door = (*door)(nil)
