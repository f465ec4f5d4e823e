package server_test

import (
	"testing"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim"
)

// The last ISR member restarts with an outdated copy of the partition, and without the disk that
// holds the current copy. It must not be elected.
func TestOutdatedCopyOfTheLastISRMemberIsNotElected(t *testing.T) {
	suite.LongOnly(t)
	for _, returns := range []bool{true, false} {
		s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
		n := s.first
		old, current := n.AddDisk("/old"), n.AddDisk("/current")
		boot := func(dirs ...sim.LogDir) {
			n.LogDirs = append([]sim.LogDir{{Path: "/metadata", Disk: n.Disk()}}, dirs...)
			s.steps(n.Kill, n.Start)
			s.world.RunFor(twoRebalances)
		}
		for _, dir := range []sim.LogDir{old, current} {
			boot(dir)
			s.steps(func() { s.requestDir("orders", dir.Path) }, s.commit)
		}
		s.steps(s.second.Stop, s.third.Stop)
		boot(old)
		s.steps(s.second.Start, s.third.Start)
		boot(old)
		if leader := s.partition().Leader; leader == n.ID {
			t.Fatalf("the outdated copy leads: %+v", s.partition())
		}
		if returns {
			boot(old, current)
		} else {
			s.electUncleanly()
			s.world.RunFor(twoRebalances)
		}
		if p := s.partition(); len(p.ISR) != 3 {
			t.Errorf("disk returns: %v; the ISR is %v", returns, p.ISR)
		}
		s.do(s.readAll)
	}
}
