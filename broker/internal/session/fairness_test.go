package session

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/quotas"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/shardtest"
)

// busyServer is a Server whose clients read only when the test resets unread.
type busyServer struct {
	*Server
	unread int64
}

func newBusyServer(t *testing.T) *busyServer {
	ctx := shardtest.New(t).Context
	t.Cleanup(ctx.World.Loop.Close)
	return &busyServer{Server: New(ctx, nil, quotas.New(ctx), nil, nil)}
}

func (s *busyServer) LimitResponses(int64, func(env.Conn)) {}
func (s *busyServer) ResponseBytes() int64                 { return s.unread }

type unreadConn struct {
	fakeConn
	server *busyServer
}

func (c *unreadConn) Unsent() int64 { return c.server.unread }

func (c *unreadConn) Send(chunks []env.Chunk) {
	c.server.unread += int64(len(chunks[0].Bytes))
	c.fakeConn.Send(chunks)
}

func (s *busyServer) connect(clientID string) *Session {
	return &Session{server: s.Server, Conn: &unreadConn{server: s},
		Caller: &kafka.Caller{ClientID: clientID}}
}

func (s *busyServer) describe(c *Session, groups int, handle Handler) {
	body := (&kmsg.DescribeGroupsRequest{Groups: make([]string, groups)}).AppendTo(nil)
	s.BeginTask(c.newTicket(), RawRequest{Header: wire.RequestHeader{Key: wire.KeyDescribeGroups},
		Caller: c.Caller, Body: body, Frame: env.NewFrame(body, nil)}, handle)
}

func (s *busyServer) run(turns int, each time.Duration) {
	for range turns {
		s.World.Loop.Turn(s.World.Loop.Now().Plus(each))
	}
}

func described(groups int) kmsg.Response {
	return &kmsg.DescribeGroupsResponse{Groups: make([]kmsg.DescribeGroupsResponseGroup, groups)}
}

func describeOne(*task.Task, *Request) kmsg.Response { return described(1) }

func TestMediumRequestIsDecodedInItsTask(t *testing.T) {
	s := newBusyServer(t)
	c, body := s.connect("app"), make([]byte, directRequestBytesMax+1)
	body[0] = 1 // more groups than the request has bytes
	s.BeginTask(c.newTicket(), RawRequest{Header: wire.RequestHeader{Key: wire.KeyDescribeGroups},
		Caller: c.Caller, Body: body, Frame: env.NewFrame(body, nil)}, describeOne)
	if s.World.Loop.Tasks() != 1 {
		t.Error("the request was rejected as it was received")
	}
	s.run(1, 0)
	if s.World.Loop.Tasks() != 0 || s.unread != 0 {
		t.Error("a malformed request was served")
	}
}

func TestCheapRequestPassesExpensiveOnesOfItsAPI(t *testing.T) {
	s := newBusyServer(t)
	regular := s.connect("app-1")
	s.describe(regular, 1, describeOne)
	s.run(1, 0)
	running, runningMax := 0, 0
	for range 1000 {
		s.describe(s.connect("app-2"), 1, func(t *task.Task, _ *Request) kmsg.Response {
			running++
			runningMax = max(runningMax, running)
			t.Pace(task.SliceWork)
			t.Sleep(time.Millisecond)
			running--
			return described(1)
		})
	}
	stranger, otherSize := s.connect("other"), s.connect("app-3")
	s.describe(regular, 1, describeOne)
	s.describe(stranger, 1, describeOne)
	s.describe(otherSize, 10, describeOne)
	s.run(2, 0)
	if !regular.idle() || !stranger.idle() || !otherSize.idle() {
		t.Errorf("served after two turns: %v, %v, %v", regular.idle(), stranger.idle(), otherSize.idle())
	}
	s.run(5000, time.Millisecond/10)
	if left := s.World.Loop.Tasks(); left != 0 || runningMax != laneWidth {
		t.Errorf("%d requests are left, and %d ran at once", left, runningMax)
	}
}

func TestBlockedRequestsDoNotCloseALane(t *testing.T) {
	s := newBusyServer(t)
	for range laneWidth {
		s.describe(s.connect("app"), 1, func(t *task.Task, _ *Request) kmsg.Response {
			t.Sleep(time.Hour)
			return nil
		})
	}
	last := s.connect("app")
	s.describe(last, 1, describeOne)
	s.run(2, laneStallTimeout)
	if !last.idle() {
		t.Error("a request still waits for the blocked ones")
	}
}

func TestLargeReportsWaitForResponseMemory(t *testing.T) {
	s := newBusyServer(t)
	s.MemoryBytes = responseMemoryDivisor << 20
	s.limitResponses(s)
	for range 40 {
		s.describe(s.connect("app"), 1, func(*task.Task, *Request) kmsg.Response {
			return described(3000)
		})
	}
	other := s.connect("other")
	s.describe(other, 1, describeOne)
	s.run(10, time.Second)
	if s.unread > s.responseBytesMax+2*largeResponseBytes || !other.idle() {
		t.Errorf("%d bytes are unread; the other client was served: %v", s.unread, other.idle())
	}
	s.unread = 0
	s.run(1, lanePollInterval)
	if left := s.World.Loop.Tasks(); left != 0 {
		t.Errorf("%d requests are left after the clients have read", left)
	}
}

func TestOnlyHugeMessagesUseAWorker(t *testing.T) {
	for groups, want := range map[int]int{10: 0, 5000: 1, 20_000: 2} {
		s, jobs := newBusyServer(t), 0
		s.World.OnWorker = func(_ *task.Task, work func()) {
			jobs++
			work()
		}
		c := s.connect("app")
		s.describe(c, groups, func(_ *task.Task, q *Request) kmsg.Response {
			return described(len(q.Body.(*kmsg.DescribeGroupsRequest).Groups))
		})
		s.run(1, 0)
		sent := []byte(c.Conn.(*unreadConn).sent[0])
		if jobs != want || !bytes.Equal(sent, wire.AppendKmsgResponse(nil, described(groups), 0, 0)) {
			t.Errorf("%d groups: %d jobs, want %d; sent %d bytes", groups, jobs, want, len(sent))
		}
	}
}

func TestLargeMemberMetadataIsHugeAfterACheapJoin(t *testing.T) {
	c := &call{Request: Request{Session: newBusyServer(t).connect("app")}, wasCheap: true}
	for size, want := range map[int]bool{1 << 10: false, 1 << 20: true} {
		members := []kmsg.JoinGroupResponseMember{{ProtocolMetadata: make([]byte, size)}}
		if got := c.isHuge(nil, &kmsg.JoinGroupResponse{Members: members}); got != want {
			t.Errorf("%d bytes: got %v", size, got)
		}
	}
}

func TestSlowTurnIsLoggedAndAgesOut(t *testing.T) {
	s := newBusyServer(t)
	var logged []any
	s.World.Log = func(_ env.Level, _ string, attrs ...any) { logged = append(logged, attrs...) }
	s.World.Loop.ObserveTurn(task.TurnReport{Duration: time.Millisecond, Step: "quick"})
	s.World.Loop.ObserveTurn(task.TurnReport{Duration: time.Second, Step: "slow"})
	if !slices.Contains(logged, "slow") || slices.Contains(logged, "quick") {
		t.Errorf("logged %v", logged)
	}
	for _, want := range []int64{1000, 1000, 0} {
		var got stats.Snapshot
		s.addTurnMetrics(&got)
		if got.Samples[0].Value != want || got.Samples[1].Value != 1 {
			t.Errorf("got %v, want %d ms and one slow turn", got.Samples, want)
		}
		s.run(1, turnWindow+time.Second)
	}
}
