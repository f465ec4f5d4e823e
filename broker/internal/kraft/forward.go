package kraft

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
	"odradek/core/wire"
)

// A client's request for the active controller is forwarded by shard 0 and executed at most once:
//
//	never sent, or rejected by a former controller   retried here
//	the controller is lost while it has the request  NOT_CONTROLLER: the client retries
//	no controller responds within the timeout        REQUEST_TIMED_OUT

// forwardTimeout bounds the wait for the controller's response, and then the wait for the metadata
// that the response is based on. It is below the 30 s request timeout of Kafka's clients.
const forwardTimeout = 20 * time.Second

// forwardToController passes a request to the active controller, local or remote.
func (m *Manager) forwardToController(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) kmsg.Response {
	deadline := t.Now().Plus(forwardTimeout)
	for ; t.Now() < deadline && !m.Stopping; t.Sleep(retryBackoff) {
		leader := m.connectToQuorumLeader(t, deadline)
		if c := m.leadingController(); c != nil {
			if response := c.handle(t, caller, q); response != nil {
				return response
			}
			break
		}
		if leader == nil {
			continue // this node may be about to become the active controller
		}
		response, tags, err := m.forwardTo(t, leader, caller, q, deadline)
		if errors.Is(err, kafka.ErrNotController) {
			continue
		} else if err != nil {
			break
		}
		if !m.isKafka(leader) {
			m.awaitMetadata(t, metadataOffsetIn(&tags))
		} else if q.Key() != wire.KeyAllocateProducerIDs {
			m.awaitMetadata(t, m.lastCommittedOffset(t))
		}
		return response
	}
	return m.forwardingFailed(caller, q, deadline)
}

// connectToQuorumLeader waits for a connection to the quorum leader. It returns nil if this node is
// the leader or is stopping, and at the deadline.
func (m *Manager) connectToQuorumLeader(t *task.Task, deadline kafka.Instant) *peer.Peer {
	// Start with a short connection timeout, so that if the leader is unreachable, the loop soon
	// checks whether another has been elected.
	for timeout := time.Second; t.Now() < deadline && !m.Stopping && !m.quorum.Leads(); {
		id, until := m.quorum.Leader(), min(deadline, t.Now().Plus(timeout))
		if id != kafka.NoBroker && id != m.Node.NodeID {
			if p := m.activePeer(forwardingChannel); p != nil && p.Connect(t, until) == nil {
				if m.quorum.Leader() == id && m.activePeers[forwardingChannel].peer == p {
					return p
				}
				p.Close()
			}
		}
		if t.Now() >= until {
			timeout *= 2
		}
		m.quorum.AwaitMove(t, t.Now().Plus(retryBackoff)) // a new leader ends the backoff
	}
	return nil
}

// forwardingFailed returns the retriable error for a request that got no response.
func (m *Manager) forwardingFailed(caller *kafka.Caller, q kmsg.Request,
	deadline kafka.Instant) kmsg.Response {
	code := kafka.ErrNotController
	message := "The connection to the active controller was lost. The request may have taken effect."
	if m.World.Loop.Now() >= deadline {
		code = kafka.ErrRequestTimedOut
		message = "No active controller responded. Check that a majority of the voters is running."
	}
	m.World.Log.Warn("no response from the active controller to a forwarded request",
		"api", kmsg.NameForKey(q.Key()), "leader", m.quorum.Leader(), "error", code)
	return controller.ErrorResponse(caller, q, code, &message)
}

// metadataOffsetIn returns the value of wiretag.MetadataOffset, or NoOffset.
func metadataOffsetIn(tags *kmsg.Tags) kafka.Offset {
	upTo := kafka.NoOffset
	tags.Each(func(tag uint32, value []byte) {
		if tag == wiretag.MetadataOffset && len(value) == 8 {
			upTo = kafka.Offset(binary.BigEndian.Uint64(value))
		}
	})
	return upTo
}

// lastCommittedOffset requests the quorum leader's last committed offset, or returns NoOffset on
// failure. It is needed because a Kafka controller sends no wiretag.MetadataOffset.
func (m *Manager) lastCommittedOffset(t *task.Task) kafka.Offset {
	end, ok := m.committedEnd(t, authorize.Self())
	m.World.Trace.Sometimes("a broker catches up after forwarding as to Kafka", ok)
	if !ok {
		return kafka.NoOffset
	}
	return end - 1
}

// awaitMetadata waits until this node has applied the metadata that a response is based on.
func (m *Manager) awaitMetadata(t *task.Task, upTo kafka.Offset) {
	until := t.Now().Plus(forwardTimeout)
	for !m.metadataLoader.isApplied(upTo) && t.Now() < until && !m.Stopping {
		_ = m.metadataLoader.advanced.Wait(t, until, "the metadata of a forwarded request")
	}
}

// quorumRequestTimeout bounds the wait for the quorum leader's response.
const quorumRequestTimeout = 5 * time.Second

// forwardToQuorumLeader sends a quorum request to the leader, or calls handle if this node leads.
// DescribeQuorum is read-only, so it is retried after any failure. A voter change is retried only
// after NOT_CONTROLLER.
func (m *Manager) forwardToQuorumLeader(t *task.Task, q *session.Request,
	handle func(t *task.Task, first *Manager,
		q *session.Request) kmsg.Response) (response kmsg.Response) {
	m.shards.On(t, 0, "forward to the quorum leader", func(t *task.Task, first *Manager) {
		deadline := t.Now().Plus(quorumRequestTimeout)
		_, readOnly := q.Body.(*kmsg.DescribeQuorumRequest)
		for ; t.Now() < deadline && !first.Stopping; t.Sleep(retryBackoff) {
			if leader := first.connectToQuorumLeader(t, deadline); leader != nil {
				var err error
				response, _, err = first.forwardTo(t, leader, q.Caller, q.Body, deadline)
				if errors.Is(err, kafka.ErrNotController) {
					continue
				}
			} else if first.quorum.Leads() {
				local := *q
				local.Session = &session.Session{ControllerListener: true}
				response = handle(t, first, &local)
			}
			if !readOnly || response != nil && !isFromFormerLeader(response) {
				break
			}
		}
		if response == nil {
			response = first.forwardingFailed(q.Caller, q.Body, deadline)
		}
	})
	return response
}

func isFromFormerLeader(response kmsg.Response) bool {
	p := describedMetadataLog(response)
	return p != nil && kafka.ErrorCode(p.ErrorCode) == kafka.ErrNotLeaderOrFollower
}

// describedMetadataLog returns the only partition of a DescribeQuorum response, or nil.
func describedMetadataLog(response kmsg.Response) *kmsg.DescribeQuorumResponseTopicPartition {
	r, ok := response.(*kmsg.DescribeQuorumResponse)
	if !ok || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil
	}
	return &r.Topics[0].Partitions[0]
}

// SendToController passes a request to the active controller and returns the response after this
// node has applied the change. A client can therefore create a topic and produce to it immediately.
// It returns nil if a standalone node is stopping.
func (m *Manager) SendToController(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) (response kmsg.Response) {
	m.shards.On(t, 0, kmsg.NameForKey(q.Key())+" at the controller",
		func(t *task.Task, first *Manager) {
			if first.quorum != nil {
				response = first.forwardToController(t, caller, q)
				return
			}
			response = first.controller.handle(t, caller, q)
		})
	return response
}
