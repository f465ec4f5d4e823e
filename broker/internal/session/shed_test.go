package session

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/core/wire"
)

// crowdedServer is a Server with a bound on descriptors.
type crowdedServer struct {
	*busyServer
	countMax int
	acceptor acceptor
}

func newCrowdedServer(t *testing.T, countMax int) *crowdedServer {
	s := &crowdedServer{busyServer: newBusyServer(t), countMax: countMax}
	s.Serving = true
	s.shedder.network = s
	s.acceptor.server = s.Server
	return s
}

func (s *crowdedServer) ConnectionShare() int {
	if s.shedder.used.count > s.countMax {
		return s.countMax
	}
	return math.MaxInt
}

func (s *crowdedServer) open(application string, count int) (opened []*Session) {
	for i := range count {
		conn := &fakeConn{}
		s.acceptor.Opened(conn)
		c := conn.attached.(*Session)
		c.Caller.ClientID = fmt.Sprint(application, "-", i)
		opened = append(opened, c)
		s.run(3, 0)
	}
	return opened
}

func wasShed(c *Session) bool { return c.Conn.(*fakeConn).closed }

func TestConnectionsGiveWayToFiles(t *testing.T) {
	s := newCrowdedServer(t, 100)
	s.Serve()
	s.open("leak", 90)
	s.countMax = 20
	s.run(3, 2*descriptorCheckInterval)
	s.run(10, 0)
	if open := s.shedder.used.count; open != 20 {
		t.Errorf("%d connections are open, want 20", open)
	}
}

func TestLeakLosesOnlyItsOwnConnections(t *testing.T) {
	const capacity, leaks = 1500, 4000
	for _, bound := range []string{"descriptors", "memory"} {
		s := newCrowdedServer(t, capacity)
		if bound == "memory" {
			s.countMax = math.MaxInt
			s.MemoryBytes = capacity * connectionBytes * connectionMemoryDivisor
		}
		scans := 0
		s.World.OnWorker = func(t *task.Task, work func()) {
			scans++
			work()
			t.Yield()
		}
		others := s.open("billing", 10)
		s.run(1, 2*abandonedAfter)
		leaked := s.open("leak", leaks)
		others = append(others, s.open("shop", 100)...)
		if slices.ContainsFunc(others, wasShed) {
			t.Errorf("%s: another application lost a connection", bound)
		}
		all := slices.Concat(others, leaked)
		open := len(slices.DeleteFunc(slices.Clone(all), wasShed))
		if open > capacity || open < capacity-capacity/shedDivisor-1 ||
			int(s.shedder.closed) != len(all)-open {
			t.Errorf("%s: %d connections are open, and %d count as shed", bound, open, s.shedder.closed)
		}
		if scans > leaks*shedDivisor/capacity {
			t.Errorf("%s: %d scans", bound, scans)
		}
		for _, c := range all {
			s.acceptor.Closed(c.Conn, nil)
		}
		if s.shedder.used != (connectionUsage{}) {
			t.Errorf("%s: %+v is left", bound, s.shedder.used)
		}
	}
}

func TestAbandonedAndThenNewestConnectionsAreShed(t *testing.T) {
	s := newCrowdedServer(t, 8)
	nodes := s.open("broker", 5)
	conns := s.open("app", 3)
	conns[0].newTicket() // a long poll
	s.run(1, 2*abandonedAfter)
	conns[2].lastActive = s.World.Loop.Now()
	conns = append(conns, s.open("app", 2)...)
	for i, c := range slices.Concat(conns, nodes) {
		if want := i == 1 || i == 4; wasShed(c) != want {
			t.Errorf("connection %d: closed is %v", i, !want)
		}
	}
}

func TestConnectionsCountFromAuthentication(t *testing.T) {
	s := newCrowdedServer(t, 1)
	s.acceptor.sasl = &config.SASL{}
	conns := s.open("app", 5)
	for i, c := range conns[:2] {
		c.completeAuthentication(&sasl.Identity{})
		s.run(1, 0)
		if s.shedder.closed != int64(i) {
			t.Errorf("%d connections were shed after %d authentications", s.shedder.closed, i+1)
		}
	}
}

func TestBuffersCountUnlessMaxConnectionsIsSet(t *testing.T) {
	for _, c := range []struct {
		key              int16
		limit            int
		encrypted, sheds bool
	}{
		{wire.KeyProduce, math.MaxInt32, false, false},
		{wire.KeyProduce, math.MaxInt32, true, true},
		{wire.KeyProduce, 1000, true, false},
		{wire.KeyOffsetCommit, math.MaxInt32, false, true},
	} {
		s := newCrowdedServer(t, math.MaxInt)
		s.MemoryBytes = 1
		s.Node.MaxConnections = c.limit
		s.acceptor.encrypted = c.encrypted
		for _, conn := range s.open("app", 200) {
			conn.noteRequest(c.key, 100<<10)
		}
		s.run(10, 0)
		if (s.shedder.closed > 0) != c.sheds {
			t.Errorf("%+v: %d connections were shed", c, s.shedder.closed)
		}
	}
}
