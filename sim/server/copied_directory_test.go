package server_test

import (
	"maps"
	"slices"
	"testing"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/cluster"
)

// An operator copies a directory while its node runs, and again after a clean shutdown. The second
// pass deletes nothing, so the copy keeps the journal of the first.
func TestSecondCopyPassKeepsAllRecords(t *testing.T) {
	suite.LongOnly(t)
	for _, restarts := range []int{0, 1} {
		s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
		s.assignTo(s.first)
		firstPass := cluster.CopyFiles(s.first.Disk())
		for range restarts {
			s.steps(s.first.Stop, s.first.Start)
		}
		s.steps(s.commit, s.commit, s.first.Stop)

		secondPass := cluster.CopyFiles(s.first.Disk())
		for _, name := range slices.Sorted(maps.Keys(firstPass)) {
			if _, overwritten := secondPass[name]; !overwritten {
				s.first.Disk().Put(name, firstPass[name])
			}
		}

		for range 2 {
			s.steps(s.first.Start)
			s.expect(s.first, 1)
			s.do(s.readAll)
			s.steps(s.commit, s.first.Kill)
		}
	}
}
