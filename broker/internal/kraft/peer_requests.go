package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// These requests arrive on the controller listener, which only shard 0 serves. The quorum handles
// Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), FetchSnapshot (59) and Fetch of the
// metadata log. The active controller handles AlterPartition (56), BrokerRegistration (62),
// BrokerHeartbeat (63), AllocateProducerIds (67), ControllerRegistration (70), UpdateRaftVoter
// (82), and client requests forwarded in an Envelope (58).

func (m *Manager) vote(t *task.Task, _ *session.Request, body *kmsg.VoteRequest) kmsg.Response {
	return m.quorum.Vote(t, body)
}

func (m *Manager) beginQuorumEpoch(t *task.Task, _ *session.Request,
	body *kmsg.BeginQuorumEpochRequest) kmsg.Response {
	return m.quorum.BeginEpoch(t, body)
}

func (m *Manager) endQuorumEpoch(t *task.Task, _ *session.Request,
	body *kmsg.EndQuorumEpochRequest) kmsg.Response {
	return m.quorum.EndEpoch(t, body)
}

func (m *Manager) fetchSnapshot(t *task.Task, q *session.Request,
	body *kmsg.FetchSnapshotRequest) kmsg.Response {
	response := m.quorum.FetchSnapshot(t, body)
	m.quorum.WatchTransfer(q.Session.Conn, kafka.BrokerID(body.ReplicaID), response)
	return response
}

// handleBrokerRequest handles a broker's request if this node is the active controller. It never
// forwards: the broker must find the controller itself.
func (m *Manager) handleBrokerRequest(t *task.Task, q *session.Request) kmsg.Response {
	switch body := q.Body.(type) {
	case *kmsg.BrokerRegistrationRequest:
		q.Session.Broker = kafka.BrokerID(body.BrokerID)
	case *kmsg.BrokerHeartbeatRequest:
		q.Session.Broker = kafka.BrokerID(body.BrokerID)
	}
	return m.handleLocally(t, q.Caller, q.Body)
}

// BeginPeerFetch handles a Fetch of the metadata log in a new task.
func (m *Manager) BeginPeerFetch(k session.Ticket, r session.RawRequest) {
	request := &wire.FetchRequest{}
	if err := request.Parse(r.Header.Version, r.Body); err != nil {
		r.Frame.Release()
		k.Disconnect()
		return
	}
	if m.Node.Authorization != nil &&
		!k.Session.Authorize(wire.KeyFetch, acl.Cluster, acl.ClusterName) {
		rejection := &kmsg.FetchResponse{ErrorCode: int16(kafka.ErrClusterAuthorizationFailed)}
		r.Frame.Release()
		k.RespondKmsg(rejection, r.Header.Version, r.Header.CorrelationID)
		return
	}
	m.World.Loop.SpawnUrgent("Fetch of the metadata", func(t *task.Task) {
		defer r.Frame.Release()
		response := m.quorum.Fetch(t, request)
		m.quorum.WatchTransfer(k.Session.Conn, request.ReplicaID, response)
		k.RespondKmsg(response, r.Header.Version, r.Header.CorrelationID)
	})
}
