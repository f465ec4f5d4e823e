package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// session is a consumer's side of an incremental fetch session (KIP-227).
type session struct {
	id, epoch int32
	// broker owns the session and leads its partitions.
	broker kafka.BrokerID
	// withIDs is set if the session identifies topics by ID.
	withIDs bool
	// last is the previous request.
	last *kmsg.FetchRequest
}

// fetchInSession fetches all partitions that one broker leads. An incremental request lists only
// the partitions that have changed.
func (c *Consumer) fetchInSession(t *task.Task, op *chance.Stream) {
	request := c.DrawFetch(op, c.cursors)
	s := &c.session
	fresh := s.id == 0 || op.OneIn(20)
	conn, cursors := c.sessionBroker(t, op, fresh)
	if conn == nil {
		c.resetSession()
		return
	}
	if fresh {
		if s.broker != conn.Broker() {
			c.resetSession()
		}
		*s = session{id: s.id, broker: conn.Broker()}
		request.SetVersion(max(request.Version, fetchSessions))
		s.withIDs = request.Version >= fetchWithID
	} else if s.withIDs {
		request.SetVersion(max(request.Version, fetchWithID))
	} else if request.Version >= fetchWithID || request.Version < fetchSessions {
		request.SetVersion(harness.DrawVersion(op, fetchSessions, fetchWithID-1))
	}
	s.keepOptions(op, request)
	request.SessionID, request.SessionEpoch = s.id, s.epoch
	for _, k := range cursors {
		if k.Topic.Temporary && !s.withIDs {
			// A temporary topic must be fetched by ID, but this session uses names. Start a new session next
			// time.
			c.resetSession()
			return
		}
		if fresh || !k.member || k.sessionOffset != k.Offset {
			AddFetch(request, k, DrawPartitionBytes(op))
			k.sessionOffset, k.member = k.Offset, true
		}
	}
	call, response := conn.Call(t, request)
	reply, ok := response.(*kmsg.FetchResponse)
	if !ok {
		c.resetSession()
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); code {
	case kafka.None:
	case kafka.ErrFetchSessionIDNotFound, kafka.ErrInvalidFetchSessionEpoch,
		kafka.ErrFetchSessionTopicIDError:
		c.resetSession()
		return
	default:
		c.Fail("Fetch v%d in a session returned %v", request.Version, code)
		return
	}
	s.id = reply.SessionID
	s.epoch = max(1, s.epoch+1)
	for _, k := range cursors {
		if part := FetchResult(reply, k); part != nil {
			c.handleFetch(t, call, k, part)
		} else if fresh {
			c.Fail("the full Fetch response omits %s-%d", k.Topic.Name, k.Partition)
			return
		}
	}
	if s.id == 0 {
		c.resetSession()
	}
}

// keepOptions usually repeats the options of the previous request, as real consumers do. Changed
// options would make the broker re-examine the session's idle partitions.
func (s *session) keepOptions(op *chance.Stream, request *kmsg.FetchRequest) {
	if draw := op.Fork("session options"); s.last != nil && !draw.OneIn(10) {
		request.SetVersion(s.last.Version)
		request.IsolationLevel, request.Rack = s.last.IsolationLevel, s.last.Rack
	}
	s.last = request
}

// sessionBroker returns a connection and the cursors whose partitions that connection's broker
// leads. The broker is the session's broker or, if fresh is set, the leader of a random partition.
// The connection is nil if a partition in the session has changed leader.
func (c *Consumer) sessionBroker(t *task.Task, op *chance.Stream,
	fresh bool) (*client.Conn, []*Cursor) {
	if fresh {
		some := op.Fork("leader")
		conn := LeaderConn(c.Actor, t, c.draw(&some))
		here, _ := SplitByLeader(c.Actor, conn, c.cursors)
		return conn, here
	}
	conn := c.Client.Broker(t, c.session.broker)
	here, rest := SplitByLeader(c.Actor, conn, c.cursors)
	if slices.ContainsFunc(rest, func(k *Cursor) bool { return k.member }) {
		return nil, nil
	}
	return conn, here
}

func (c *Consumer) resetSession() {
	c.session = session{}
	for _, k := range c.cursors {
		k.member = false
	}
}
