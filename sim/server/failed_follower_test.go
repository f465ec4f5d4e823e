package server_test

import (
	"testing"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// The leader of an idle partition remembers a follower as caught up after its directory has failed.
// The controller rejects any ISR with that follower, so the leader must propose the others alone.
func TestFailedFollowerDoesNotKeepOthersOutOfTheISR(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSet(t, config.FlushDurable, "2", 4)
	d := s.addDataDisk(s.second)
	s.steps(s.commit, s.third.Stop)
	d.Break(false)
	s.world.RunFor(stallNoticed)
	s.expect(s.first, 1)
	s.steps(s.third.Start)
	s.expect(s.first, 2)
	s.commit()
}
