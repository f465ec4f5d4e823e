package groups

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// finalEpoch is the epoch that a member sends to leave a group or close a share session.
const finalEpoch = -1

// queueMember is a share consumer: its group membership, share sessions and unacknowledged records.
type queueMember struct {
	*harness.Actor
	shared      *queueWorkload
	group       *queueGroup
	coordinator coordinator
	// id is empty until the first heartbeat.
	id            string
	epoch         int32
	nextHeartbeat kafka.Instant
	assigned      []int32
	sessions      []*session
	// lostOpen is set if a request to open a session got no response. That request may still arrive
	// and replace a later session.
	lostOpen bool
	jobs     []job
}

// job is an acquired offset.
type job struct {
	partition int32
	offset    kafka.Offset
	// gap is set if the offset has no data record.
	gap bool
	// due is when the worker will have processed the record.
	due kafka.Instant
}

// heartbeat joins the group or renews the membership, if that is due.
func (m *queueMember) heartbeat(t *task.Task) {
	if m.id == "" {
		m.shared.members++
		m.id = fmt.Sprintf("%s.%d", m.Name, m.shared.members)
		m.group.active++
	}
	if t.Now() < m.nextHeartbeat {
		return
	}
	// Including the subscription makes this a full heartbeat, so the response repeats the assignment.
	reply, ok := m.coordinator.call(t, m.Actor, m.group.id, &kmsg.ShareGroupHeartbeatRequest{
		Version: 1, GroupID: m.group.id, MemberID: m.id, MemberEpoch: m.epoch,
		SubscribedTopicNames: []string{jobsTopic}}).(*kmsg.ShareGroupHeartbeatResponse)
	m.nextHeartbeat = t.Now().Plus(retryPause)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); {
	case code == kafka.None:
		m.epoch = reply.MemberEpoch
		m.assign(reply.Assignment)
		if len(m.assigned) > 0 {
			m.nextHeartbeat = t.Now().Plus(time.Duration(reply.HeartbeatIntervalMillis) * time.Millisecond)
		}
	case m.epoch > 0 && (code == kafka.ErrUnknownMemberID || code == kafka.ErrFencedMemberEpoch):
		m.epoch, m.assigned = 0, nil
	case !isTransient(code):
		m.Fail("ShareGroupHeartbeat with epoch %d returned %v", m.epoch, code)
	}
}

func (m *queueMember) assign(assignment *kmsg.ShareGroupHeartbeatResponseAssignment) {
	if assignment == nil {
		return
	}
	m.assigned = nil
	for _, topic := range assignment.TopicPartitions {
		if topic.TopicID != m.shared.jobs.id {
			m.Fail("%s was assigned the unsubscribed topic %v", m.id, kafka.TopicID(topic.TopicID))
		}
		m.assigned = append(m.assigned, topic.Partitions...)
	}
	m.group.assigned = m.group.assigned || len(m.assigned) > 0
}

// leave closes the sessions, which releases their records, and leaves the group.
func (m *queueMember) leave(t *task.Task) {
	if m.id == "" {
		return
	}
	for _, s := range m.sessions {
		if s.epoch > 0 && s.conn.Err() == nil {
			m.send(t, s, &exchange{version: 1, closes: true})
		}
	}
	m.coordinator.call(t, m.Actor, m.group.id, &kmsg.ShareGroupHeartbeatRequest{Version: 1,
		GroupID: m.group.id, MemberID: m.id, MemberEpoch: finalEpoch})
	m.crash()
}

// crash drops all connections and state. The next heartbeat joins as a new member.
func (m *queueMember) crash() {
	if m.id != "" {
		m.group.active--
	}
	m.Client.Close()
	m.coordinator.close()
	*m = queueMember{Actor: m.Actor, shared: m.shared, group: m.group}
}

// coordinator is a connection to the coordinator of a group or transaction, opened on demand.
type coordinator struct {
	transactional bool
	key           string
	conn          *client.Conn
}

// call sends a request to the coordinator of key. It returns nil if the outcome is unknown.
func (c *coordinator) call(t *task.Task, a *harness.Actor, key string,
	request kmsg.Request) kmsg.Response {
	if !c.connect(t, a, key) {
		return nil
	}
	_, response := c.conn.Call(t, request)
	if response != nil && harness.HasCode(response, harness.IsNoCoordinator) {
		c.close()
	}
	return response
}

func (c *coordinator) connect(t *task.Task, a *harness.Actor, key string) bool {
	if c.conn == nil || c.conn.Err() != nil || c.key != key {
		c.close()
		if c.key = key; c.transactional {
			c.conn = a.Client.TransactionCoordinator(t, key, 6)
		} else {
			c.conn = a.Client.Coordinator(t, key, 6)
		}
	}
	return c.conn != nil
}

func (c *coordinator) close() {
	if c.conn != nil {
		c.conn.Close()
	}
}

// retryPause is the delay before a client retries a request.
const retryPause = 50 * time.Millisecond

// isTransient reports whether a fault or stale metadata explains an error. The request may have
// taken effect.
func isTransient(code kafka.ErrorCode) bool {
	return harness.IsNoCoordinator(code) || harness.IsTransientInCluster(code) ||
		code == kafka.ErrRequestTimedOut || code == kafka.ErrKafkaStorageError ||
		code == kafka.ErrNotController
}
