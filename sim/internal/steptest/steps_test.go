package steptest

import (
	"runtime/debug"
	"slices"
	"testing"

	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// The numbers of nodes.
const standalone, threeNodes = 1, 3

//soak:exhaustive
func TestStandaloneTopicsAtEachStep(t *testing.T) {
	enumerateActions(t, standalone, "recreate", "add partitions", "delete records", "commit", "abort")
}

//soak:exhaustive
func TestStandaloneStorageAtEachStep(t *testing.T) {
	enumerateActions(t, standalone, "compact", "write a snapshot", "move")
}

//soak:exhaustive
func TestStandaloneShutdownAtEachStep(t *testing.T) {
	enumerateActions(t, standalone, "restart node 1")
}

//soak:exhaustive
func TestStandaloneUploadAtEachStep(t *testing.T) {
	enumerateActions(t, standalone, "tier")
}

//soak:exhaustive
func TestClusterCommitAtEachStep(t *testing.T) {
	suite.LongOnly(t)
	enumerateActions(t, threeNodes, "commit")
}

//soak:exhaustive
func TestClusterReplicationAtEachStep(t *testing.T) {
	enumerateActions(t, threeNodes, "catch up", "delete records")
}

//soak:exhaustive
func TestClusterSnapshotAtEachStep(t *testing.T) {
	suite.LongOnly(t)
	enumerateActions(t, threeNodes, "write a snapshot")
}

//soak:exhaustive
func TestClusterInstallAtEachStep(t *testing.T) {
	suite.LongOnly(t)
	enumerateActions(t, threeNodes, "install a snapshot")
}

// These have about 1,000 cases each, so the random test has to cover most of them.
//
//soak:exhaustive
func TestClusterChangesAtSomeSteps(t *testing.T) {
	suite.LongOnly(t)
	sampleActions(t, 7, threeNodes, "recreate", "reassign", "restart node 1")
}

func enumerateActions(t *testing.T, nodes int, names ...string) {
	sampleActions(t, suite.Size(53, 1), nodes, names...)
}

func sampleActions(t *testing.T, oneIn, nodes int, names ...string) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	all := actions(nodes)
	for _, name := range names {
		a := all[slices.IndexFunc(all, func(a action) bool { return a.name == name })]
		t.Run(name, func(t *testing.T) {
			enumerate.Run(t, enumerate.Bounds{Deviations: 1}, func(c *enumerate.Case) {
				w := newWorld(c, nodes)
				w.injector.OneIn = oneIn
				w.perform(a)
				w.finish()
			})
		})
	}
}

// Several actions in a row, with several deviations, which may also hit a startup.
//
//soak:random
func TestNodesSurviveRandomDeviations(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	suite.QuickChecks(t, 10)
	enumerate.Random(t, enumerate.Bounds{Deviations: 4, Depth: 400}, func(c *enumerate.Case) {
		nodes := 1 + 2*c.Any("one node", "three nodes")
		all := actions(nodes)
		var chosen [4]action
		for i := range chosen {
			chosen[i] = all[c.Pick(len(all), len(all), func(int) string { return "" })]
		}
		w := newWorld(c, nodes)
		for _, a := range chosen {
			a.focus = nil
			w.perform(a)
		}
		w.finish()
	})
}

// gcPercent suits cases that allocate much and keep nothing.
const gcPercent = 800
