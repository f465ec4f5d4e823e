package steptest

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// layout is the set of nodes of a cluster.
type layout int

const (
	// threeBrokers has brokers 1 to 3, and the sole controller 4.
	threeBrokers layout = iota
	// staticVoters has the combined nodes 1 to 3.
	staticVoters
	// dynamicVoters has the combined nodes 1 to 5, of which 4 and 5 are not started.
	dynamicVoters
)

// clusterScenario is a situation of a cluster. The setup runs without choices; see
// orderCluster.command for the steps.
type clusterScenario struct {
	name          string
	layout        layout
	setup, script string
	// keys, if set, limits the choices to these APIs.
	keys []int16
}

var replicationScenarios = []clusterScenario{
	{name: "reassignment", setup: "produce", script: "assign 1 2, produce, assign 1 2 3, converge"},
	{name: "transaction", setup: "begin", script: "late-produce, abort",
		keys: []int16{wire.KeyAddPartitionsToTxn, wire.KeyWriteTxnMarkers}},
	{name: "new disk", setup: "produce, kill 3, wipe 3", script: "start 3, converge, produce"},
}

var failoverScenarios = []clusterScenario{
	{name: "truncation", setup: "produce, isolate 1, send 1", script: "depose 1, heal, converge"},
	{name: "controlled shutdown", setup: "produce", script: "send 1, stop 1, produce"},
}

var electionKeys = []int16{wire.KeyVote, wire.KeyBeginQuorumEpoch, wire.KeyEndQuorumEpoch,
	wire.KeyFetchSnapshot}

var quorumScenarios = []clusterScenario{
	{name: "election", layout: staticVoters, script: "resign, create", keys: electionKeys},
	// Voter 3 crashes before its history file lists the others.
	{name: "early empty voter", layout: staticVoters, setup: "kill 3, create, kill 1 2, wipe 2",
		script: "start 2 3, wait, start 1, converge", keys: electionKeys},
	{name: "empty voter", layout: staticVoters, setup: "wait, kill 3, create, kill 1 2, wipe 2",
		script: "start 2 3, wait, start 1, converge", keys: electionKeys},
	{name: "lost log", layout: staticVoters, setup: "kill 3, create, stop 2, kill 1, lose-log 2",
		script: "start 2 3, wait, start 1, converge", keys: electionKeys},
	{name: "slow snapshot", layout: staticVoters, setup: "kill 3, snapshot, slow 3, kill 2",
		script: "start 3, converge", keys: []int16{wire.KeyFetchSnapshot}},
	{name: "replaced voters", layout: dynamicVoters,
		setup: "kill 3, start 4 5, converge, retire 1 2", script: "start 3, converge",
		keys: electionKeys},
	{name: "truncated first voter set", layout: staticVoters, setup: "crash-in-voter-change, create",
		script: "return, converge", keys: []int16{wire.KeyFetch}},
	{name: "truncated voter removal", layout: dynamicVoters, setup: "crash-in-voter-change, create",
		script: "return, converge", keys: []int16{wire.KeyFetch}},
}

// A partition keeps its guarantees, and recovers, whichever frame is delayed or lost.
//
//soak:exhaustive
func TestReplicationOrders(t *testing.T) { explore(t, replicationScenarios) }

// The same holds while its leader changes.
//
//soak:exhaustive
func TestFailoverOrders(t *testing.T) { explore(t, failoverScenarios) }

// The same holds for the metadata quorum.
//
//soak:exhaustive
func TestQuorumOrders(t *testing.T) { explore(t, quorumScenarios) }

// The same holds for several faults.
//
//soak:random
func TestRandomClusterOrders(t *testing.T) {
	suite.QuickChecks(t, 5)
	all := slices.Concat(replicationScenarios, failoverScenarios, quorumScenarios)
	enumerate.Random(t, enumerate.Bounds{Deviations: 6, Depth: 40}, func(c *enumerate.Case) {
		all[c.Pick(len(all), len(all), func(i int) string { return all[i].name })].play(c)
	})
}

// explore runs all scenarios without a deviation first.
func explore(t *testing.T, scenarios []clusterScenario) {
	for deviations, suffix := range suite.Size([]string{""}, []string{"", " with a fault"}) {
		for _, s := range scenarios {
			t.Run(s.name+suffix, func(t *testing.T) {
				enumerate.Run(t, enumerate.Bounds{Deviations: deviations}, s.play)
			})
		}
	}
}

func (s clusterScenario) play(c *enumerate.Case) {
	cluster := newOrderCluster(c, s)
	cluster.commands(s.setup)
	for step := range strings.SplitSeq(s.script, ", ") {
		cluster.director.offered = map[frameKind]bool{}
		cluster.command(step)
	}
	cluster.director.offered = nil
	cluster.checkRecovery()
}

// emptyFetchBytesMax bounds the size of a metadata Fetch response without records.
const emptyFetchBytesMax = 130

// varies reports whether a frame gets a choice. By default, those do that carry a partition's
// records, offsets or ISR.
func (s clusterScenario) varies(kind frameKind) bool {
	switch {
	case s.keys != nil:
		return slices.Contains(s.keys, kind.key)
	case kind.key == wire.KeyFetch && kind.metadata:
		return kind.response && kind.bytes > emptyFetchBytesMax
	}
	return kind.key == wire.KeyFetch || kind.key == wire.KeyAlterPartition
}

func (l layout) nodes() (all, voters []kafka.BrokerID) {
	ids := []kafka.BrokerID{1, 2, 3, 4, 5}
	switch l {
	case threeBrokers:
		return ids[:4], ids[3:4]
	case staticVoters:
		return ids[:3], ids[:3]
	}
	return ids, ids
}
