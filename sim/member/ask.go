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

// retryPause is how long a member waits after a coordinator that does not serve it.
const retryPause = 10 * time.Millisecond

// findCoordinatorMax is the latest version of FindCoordinator.
const findCoordinatorMax = 6

// lostAfter is how long a connection lives on after a question whose answer gets lost:
// usually long enough for the question to arrive.
const lostAfter = 2 * time.Millisecond

// connect sees to it that there is a connection to the coordinator. The first question for one
// makes the topic of offsets.
func (m *Member) connect(t *task.Task, op *chance.Stream) bool {
	if m.conn != nil && m.conn.Err() == nil {
		return true
	}
	m.conn = m.Client.Coordinator(t, string(m.Group), between(op, 0, findCoordinatorMax))
	return m.conn != nil
}

func (m *Member) hangUp() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

// send sends a request over the present connection and waits for the answer. A nil response
// means that nobody knows what became of it.
func (m *Member) send(t *task.Task, request kmsg.Request) (*client.Call, kmsg.Response) {
	call, response := m.conn.Call(t, request)
	if response == nil {
		m.hangUp()
	}
	return call, response
}

// ask asks the coordinator as a member, and writes it down; the answer is entered by
// answered. A nil response means that nobody knows, or that it was never sent.
func (m *Member) ask(t *task.Task, op *chance.Stream, kind groups.Kind, asked groups.Epoch,
	request kmsg.Request) (index int, response kmsg.Response) {
	if !m.connect(t, op) {
		return -1, nil
	}
	call := m.conn.Send(request, true)
	index = len(m.Record.Asks)
	m.Record.Asks = append(m.Record.Asks, groups.Ask{
		Operation: m.Record.Operation(m.Process, call.Called), Kind: kind, Group: m.Group,
		Member: m.id, Instance: m.Instance, Consumer: m.Protocol == Consumer, Asked: asked,
		Subscribed: m.says(request), Sent: m.Record.Now(), Session: m.Session, Rebalance: m.Rebalance})
	if m.deaf > 0 {
		m.deaf--
		t.Sleep(lostAfter)
		m.hangUp()
		return index, nil
	}
	extra := time.Duration(0)
	if kind == groups.Joins {
		extra = m.Rebalance
	}
	if response = m.conn.Answer(t, call, extra); response == nil {
		m.hangUp()
		return index, nil
	}
	m.Record.Asks[index].Return = check.Event(call.Returned)
	m.Record.Asks[index].Answered = m.Record.Now()
	return index, response
}

// says is what a question says of the topics that the member asks for.
func (m *Member) says(request kmsg.Request) []kafka.TopicID {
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
	for _, topic := range m.named() { // what a regular expression matches counts some time later
		ids = append(ids, topic.ID)
	}
	return ids
}

// answered enters the answer to a question.
func (m *Member) answered(index int, id groups.MemberID, code kafka.ErrorCode, told groups.Epoch) {
	a := &m.Record.Asks[index]
	a.Given = a.Member == "" && id != ""
	a.Member, a.Code, a.Told, a.Outcome = id, code, told, check.OK
	if code != kafka.None {
		a.Outcome = check.Failed
		if groups.Indeterminate(code) {
			a.Outcome, a.Return = check.Unknown, check.Never
		}
		m.Trace.Event("is refused", code.String(), int64(a.Kind), int64(a.Asked))
	}
}

// beginAnew has a member that was thrown out give up everything, and join again.
func (m *Member) beginAnew() {
	m.lose()
	m.joining = true
	m.setEpoch(0)
	m.consumer = consumer{full: true}
}

// refused has the member do what every refusal asks for; it reports false if the error is
// not one that a member in good order may be given.
func (m *Member) refused(t *task.Task, code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrCoordinatorLoadInProgress:
		t.Sleep(retryPause)
	case kafka.ErrCoordinatorNotAvailable, kafka.ErrNotCoordinator, kafka.ErrRequestTimedOut,
		kafka.ErrKafkaStorageError, kafka.ErrNotLeaderOrFollower, kafka.ErrUnknownServerError:
		m.hangUp() // look for the coordinator again
		m.consumer.full = true
		t.Sleep(retryPause)
	case kafka.ErrUnknownMemberID, kafka.ErrGroupIDNotFound:
		m.beginAnew()
		if m.Protocol != Consumer {
			m.id = ""
		}
	case kafka.ErrIllegalGeneration, kafka.ErrFencedMemberEpoch:
		m.beginAnew()
	case kafka.ErrRebalanceInProgress:
		m.joining = true
	case kafka.ErrFencedInstanceID:
		m.Drop()
	default:
		return false
	}
	return true
}
