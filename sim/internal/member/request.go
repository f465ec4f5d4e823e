package member

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// retryPause is the backoff after a retriable coordinator error.
const retryPause = 10 * time.Millisecond

// findCoordinatorMax is the latest version of FindCoordinator.
const findCoordinatorMax = 6

// lostAfter is how long the member waits between sending a request and closing the connection, when
// it simulates a lost response (see Deafen). That is usually long enough for the request to arrive.
const lostAfter = 2 * time.Millisecond

// connect ensures that there is a connection to the coordinator. The first FindCoordinator request
// creates the offsets topic.
func (m *Member) connect(t *task.Task, op *chance.Stream) bool {
	if m.conn != nil && m.conn.Err() == nil {
		return true
	}
	m.conn = m.Client.Coordinator(t, string(m.Group), between(op, 0, findCoordinatorMax))
	return m.conn != nil
}

func (m *Member) disconnect() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// send sends a request on the current connection and waits for the response. A nil response means
// that the outcome is unknown.
func (m *Member) send(t *task.Task, request kmsg.Request) (*client.Call, kmsg.Response) {
	call, response := m.conn.Call(t, request)
	if response == nil {
		m.disconnect()
	}
	return call, response
}

// call sends a membership request to the coordinator and adds it to the history. The caller adds
// the result with recordResponse. A nil response means that the request was not sent, or that its
// outcome is unknown.
func (m *Member) call(t *task.Task, op *chance.Stream, kind groups.Kind, epoch groups.Epoch,
	request kmsg.Request) (index int, response kmsg.Response) {
	if !m.connect(t, op) {
		return -1, nil
	}
	call := m.conn.Send(request, true)
	index = len(m.Record.Requests)
	m.Record.Requests = append(m.Record.Requests, groups.Request{
		Operation: m.Record.Operation(m.Process, call.Called), Kind: kind, Group: m.Group,
		Member: m.id, Instance: m.Instance, Consumer: m.Protocol == Consumer, RequestEpoch: epoch,
		Subscribed: m.subscribedIn(request), Sent: m.Record.Now(), Session: m.Session,
		Rebalance: m.Rebalance})
	if m.dropResponses > 0 {
		m.dropResponses--
		t.Sleep(lostAfter)
		m.disconnect()
		return index, nil
	}
	extra := time.Duration(0)
	if kind == groups.Joins {
		extra = m.Rebalance
	}
	if response = m.conn.Await(t, call, extra); response == nil {
		m.disconnect()
		return index, nil
	}
	m.Record.Requests[index].Return = check.Event(call.Returned)
	m.Record.Requests[index].Received = m.Record.Now()
	return index, response
}

// subscribedIn returns the topics that a request subscribes to by name, or nil if it carries no
// subscription.
func (m *Member) subscribedIn(request kmsg.Request) []kafka.TopicID {
	switch request := request.(type) {
	case *kmsg.JoinGroupRequest:
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if request.SubscribedTopicNames == nil {
			return nil
		}
	default:
		return nil
	}
	ids := make([]kafka.TopicID, 0, len(m.subscribed))
	// Topics subscribed to by regular expression are left out: the coordinator resolves them later.
	for _, topic := range m.namedTopics() {
		ids = append(ids, topic.ID)
	}
	return ids
}

// recordResponse adds the response to the history entry of a request.
func (m *Member) recordResponse(index int, id groups.MemberID, code kafka.ErrorCode,
	epoch groups.Epoch) {
	a := &m.Record.Requests[index]
	a.Given = a.Member == "" && id != ""
	a.Member, a.Code, a.ResponseEpoch, a.Outcome = id, code, epoch, check.OK
	if code != kafka.None {
		a.Outcome = check.Failed
		if groups.Indeterminate(code) {
			a.Outcome, a.Return = check.Unknown, check.Never
		}
		m.Trace.Event("is refused", code.String(), int64(a.Kind), int64(a.RequestEpoch))
	}
}

// reset makes a member that was removed from the group drop its partitions and rejoin.
func (m *Member) reset() {
	m.releaseAll()
	m.joining = true
	m.setEpoch(0)
	m.consumer = consumer{full: true}
}

// handleError performs the standard recovery for an error code. It returns false if a correct
// member should never receive that code.
func (m *Member) handleError(t *task.Task, code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrCoordinatorLoadInProgress:
		t.Sleep(retryPause)
	case kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator, kafka.ErrRequestTimedOut,
		kafka.ErrKafkaStorageError, kafka.ErrNotLeaderOrFollower, kafka.ErrUnknownServerError:
		m.disconnect() // rediscover the coordinator
		m.consumer.full = true
		t.Sleep(retryPause)
	case kafka.ErrUnknownMemberID, kafka.ErrGroupIDNotFound:
		m.reset()
		if m.Protocol != Consumer {
			m.id = ""
		}
	case kafka.ErrIllegalGeneration, kafka.ErrFencedMemberEpoch:
		m.reset()
	case kafka.ErrRebalanceInProgress:
		m.joining = true
	case kafka.ErrFencedInstanceID:
		m.Drop()
	default:
		return false
	}
	return true
}
