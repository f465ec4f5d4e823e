package kraft

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
)

// channel selects a connection to the active controller. A connection handles one request at a
// time, so each kind of request has its own connection, and a slow request cannot delay a
// heartbeat.
type channel int

const (
	lifecycleChannel channel = iota
	isrChannel
	forwardingChannel
	directoriesChannel
	usageChannel
	channelCount
)

// activePeer is a connection to the current or a former quorum leader.
type activePeer struct {
	id   kafka.BrokerID
	peer *peer.Peer
}

// callController sends this node's request to the active controller, local or remote. It runs on
// shard 0. A nil response means that the outcome is unknown; NOT_CONTROLLER means that the request
// was not executed.
func (m *Manager) callController(t *task.Task, via channel, q kmsg.Request,
	deadline kafka.Instant) kmsg.Response {
	for m.quorum.Leader() == kafka.NoBroker {
		if m.Stopping || t.Now() >= deadline {
			return nil
		}
		m.quorum.AwaitMove(t, min(deadline, t.Now().Plus(time.Second)))
	}
	m.disconnectFormerLeaders()
	if m.quorum.Leads() {
		return m.handleLocally(t, authorize.Self(), q)
	}
	p := m.activePeer(via)
	timeout := deadline.Since(t.Now())
	if p == nil || !m.connectWhileLeading(t, via, deadline) {
		return nil
	}
	response, err := p.Request(t, q, t.Now().Plus(timeout))
	if err != nil {
		return nil
	}
	return response
}

// connectWhileLeading connects a channel, and gives up once another node leads the quorum. A dial
// cannot be cancelled, so it runs in a task of its own.
func (m *Manager) connectWhileLeading(t *task.Task, via channel, deadline kafka.Instant) bool {
	at := m.activePeers[via]
	if at.peer.Connected() {
		return true
	}
	var connected task.Future[bool]
	m.World.Loop.SpawnUrgent("connect to the controller", func(t *task.Task) {
		err := at.peer.Connect(t, deadline)
		isCurrent := m.activePeers[via] == at
		if !isCurrent {
			at.peer.Close()
		}
		connected.Resolve(err == nil && isCurrent, nil)
	})
	for !m.hasSuccessor(at.id) {
		ok, err := connected.Await(t, t.Now().Plus(retryBackoff), "a connection to the controller")
		if err == nil {
			return ok && !m.hasSuccessor(at.id)
		}
	}
	return false
}

// hasSuccessor reports whether a node other than id is known to lead the quorum.
func (m *Manager) hasSuccessor(id kafka.BrokerID) bool {
	leader := m.quorum.Leader()
	return leader != kafka.NoBroker && leader != id
}

// redirectHeartbeats fails a heartbeat that waits for a replaced quorum leader. The new controller
// would otherwise fence this broker before the request times out; see controller.NewSessions.
func (m *Manager) redirectHeartbeats(t *task.Task) {
	for !m.Stopping {
		m.quorum.AwaitMove(t, kafka.Never)
		at := m.activePeers[lifecycleChannel]
		if at.peer != nil && m.hasSuccessor(at.id) {
			at.peer.Close()
		}
	}
}

// disconnectFormerLeaders fails the requests that still wait for a replaced quorum leader, which
// may hang or be unreachable. It runs with each heartbeat.
func (m *Manager) disconnectFormerLeaders() {
	for _, at := range m.activePeers {
		if at.peer != nil && at.id != m.quorum.Leader() {
			at.peer.Close()
		}
	}
}

// activePeer returns a channel's connection to the quorum leader, or nil.
func (m *Manager) activePeer(via channel) *peer.Peer {
	leader := m.quorum.Leader()
	address, ok := m.quorum.Address(leader)
	if !ok || m.quorum.Outsider(leader) {
		return nil
	}
	at := &m.activePeers[via]
	if at.peer == nil || at.id != leader || at.peer.Address() != address {
		if at.peer != nil {
			at.peer.Close()
		}
		name := fmt.Sprintf("broker-%d-controller", m.Node.NodeID)
		*at = activePeer{leader, m.dialer.NewControllerPeer(address, name)}
		at.peer.Expect(m.ClusterID, leader)
	}
	return at.peer
}

// handleLocally passes a request to this node's controller, or returns NOT_CONTROLLER if the
// controller is not active. It returns nil for quorum requests, which a node no longer needs to
// send once it is the quorum leader.
func (m *Manager) handleLocally(t *task.Task, caller *kafka.Caller, q kmsg.Request) kmsg.Response {
	if c := m.leadingController(); c != nil {
		if _, decides := c.decisions[q.Key()]; !decides {
			return nil
		}
		return c.handle(t, caller, q)
	}
	return controller.Reject(q, kafka.ErrNotController)
}

// AlterPartition sends q to the active controller. It returns nil if there is no response.
func (m *Manager) AlterPartition(t *task.Task, q *kmsg.AlterPartitionRequest,
	timeout time.Duration) (response kmsg.Response) {
	m.shards.On(t, 0, "AlterPartition", func(t *task.Task, first *Manager) {
		if first.quorum == nil {
			response = first.alterStandalone(t, q)
		} else {
			response = first.callController(t, isrChannel, q, t.Now().Plus(timeout))
		}
	})
	return response
}

// alterStandalone handles AlterPartition on a standalone node, whose ISRs never change. Its
// controller decides only the request with which a leader ends the state RECOVERING.
func (m *Manager) alterStandalone(t *task.Task, q *kmsg.AlterPartitionRequest) kmsg.Response {
	c := m.controller
	if c == nil || len(q.Topics) != 1 || len(q.Topics[0].Partitions) != 1 {
		return m.handleLocally(t, authorize.Self(), q)
	}
	p := c.image.Partition(kafka.TopicPartition{Topic: q.Topics[0].TopicID,
		Partition: kafka.Partition(q.Topics[0].Partitions[0].Partition)})
	if p != nil && p.RecoveryState == record.Recovering {
		c.runDecision(t, func(v controller.View) []record.Record {
			records, _ := controller.AlterPartition(v, authorize.Self(), q)
			return records
		})
	}
	return nil // the metadata shows the result
}

// SendLogReports sends an AlterPartition request that describes this broker's logs, which the
// controller compares during unclean recovery. It sets the request's broker epoch.
func (m *Manager) SendLogReports(t *task.Task, q *kmsg.AlterPartitionRequest,
	timeout time.Duration) {
	m.shards.On(t, 0, "AlterPartition", func(t *task.Task, first *Manager) {
		q.BrokerEpoch = int64(first.registered)
		first.AlterPartition(t, q, timeout)
	})
}

// ControllerIsKafka reports whether the last AlterPartition went to an Apache Kafka controller that
// is still active. Such a controller accepts AlterPartition only for ISR changes from the
// partition's leader.
func (m *Manager) ControllerIsKafka(t *task.Task) (isKafka bool) {
	m.shards.On(t, 0, "identify the controller", func(_ *task.Task, first *Manager) {
		at := first.activePeers[isrChannel]
		isKafka = at.peer != nil && at.id == first.quorum.Leader() && at.peer.Software() == peer.Kafka
	})
	return isKafka
}
