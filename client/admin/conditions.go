package admin

import (
	"fmt"
	"slices"

	"odradek/core/protocol/dirstate"
)

// condition maps a flag that a broker reports (dirstate.Conditions) to a Problem. The problem's
// summary is "broker N" followed by text.
type condition struct {
	flag dirstate.Conditions
	kind ProblemKind
	text string
}

const clockDisagrees = "has a clock that disagrees with other nodes, and suspends time-based " +
	"deletion"

var (
	failingConditions = []condition{
		{dirstate.OutOfDescriptors, OutOfDescriptors, "is out of file descriptors"},
		{dirstate.HistoryConflict, HistoryConflict, "rejects a node with another metadata history; " +
			"look for unmounted disks"},
		{dirstate.RecoveringMetadata, RecoveringMetadata, "is recovering corrupt metadata"},
		{dirstate.ClockDisagrees, ClockDisagrees, clockDisagrees},
	}
	warningConditions = []condition{
		{dirstate.CorruptReplicas, CorruptReplicas, "has corrupt replicas that are not repaired yet"},
		{dirstate.UnverifiedReplacements, CorruptReplicas, "keeps replicas until it can verify the " +
			"leader's logs"},
		{dirstate.StrayLogs, StrayLogs, "has set logs aside in *-stray directories"},
		// This is no problem, so that an outage of the store does not stop a rolling restart.
		{dirstate.RemoteStorageFailing, RemoteStorageFailing, "cannot upload or read some records " +
			"in remote storage; its log has the cause and the remedy"},
		{dirstate.LossWindowExceeded, LossWindowExceeded, "has records that are not uploaded after " +
			"remote.storage.loss.window.ms"},
		{dirstate.ClockUnconfirmed, ClockUnconfirmed, "suspends time-based deletion until its clock " +
			"is confirmed; its log has the cause"},
		{dirstate.ClockBehindProducers, ClockBehindProducers, "rejects records with timestamps ahead " +
			"of its clock; check its clock and those of the producers"},
		{dirstate.ClientStateFull, ClientStateFull, "rejects new client state at " +
			"client.state.max.bytes; its log names the cause"},
	}
)

// Warnings returns the conditions that need attention, but leave the cluster healthy.
func (h *Health) Warnings() (all []Problem) {
	for _, id := range h.BrokerIDs() {
		all = append(all, h.Brokers[id].matching(id, warningConditions)...)
	}
	if h.restoring {
		all = append(all, Problem{Kind: RestoreUnfinished, Node: -1, Summary: "a restore has not " +
			"finished, so connectors, stream applications and schema registries wait"})
	}
	if q := h.Quorum.State; q != nil &&
		dirstate.ReadConditions(&q.UnknownTags)&dirstate.RemoteStorageFailing != 0 {
		all = append(all, Problem{Kind: RemoteStorageFailing, Node: q.LeaderID,
			Summary: fmt.Sprintf("controller %d cannot update the metadata in remote storage; its log "+
				"has the cause and the remedy", q.LeaderID)})
	}
	return slices.Concat(all, h.voterWarnings(), h.rackWarnings(), h.emptyBrokerWarnings(),
		h.healingWarnings())
}

// controllerClocks returns the dedicated controllers whose clocks disagree. A broker reports its
// own clock.
func (h *Health) controllerClocks() (all []Problem) {
	for _, id := range dirstate.ReadWrongClocks(&h.Quorum.State.UnknownTags) {
		if h.Brokers[id] == nil {
			all = append(all, Problem{Kind: ClockDisagrees, Node: id,
				Summary: fmt.Sprintf("controller %d %s", id, clockDisagrees)})
		}
	}
	return all
}

func (b *BrokerHealth) matching(id int32, conditions []condition) (all []Problem) {
	for _, c := range conditions {
		if b.conditions&c.flag != 0 {
			all = append(all, brokerProblem(c.kind, id, c.text))
		}
	}
	return all
}

// reportedProblems returns the faults that an Odradek broker reports in DescribeLogDirs, except
// failed log directories.
func (b *BrokerHealth) reportedProblems(id int32) (all []Problem) {
	for _, e := range b.impaired {
		switch {
		case e.Name == dirstate.Node:
			all = append(all, brokerProblem(DiskStalled, id, "cannot apply metadata"))
		case e.State&dirstate.Full != 0 && b.conditions&dirstate.OutOfInodes != 0:
			all = append(all, brokerProblem(OutOfInodes, id, "has no free inodes for "+e.Name))
		case e.State&dirstate.Full != 0:
			all = append(all, fullDisk(id, ": "+e.Name))
		default:
			all = append(all, brokerProblem(DiskStalled, id, "has a stalled disk: "+e.Name))
		}
	}
	return append(all, b.matching(id, failingConditions)...)
}

func brokerProblem(kind ProblemKind, id int32, text string) Problem {
	return Problem{Summary: fmt.Sprintf("broker %d %s", id, text), Kind: kind, Node: id}
}

func fullDisk(id int32, detail string) Problem {
	return Problem{Summary: fmt.Sprintf("the disk of broker %d is full%s", id, detail), Kind: DiskFull,
		Node: id}
}
