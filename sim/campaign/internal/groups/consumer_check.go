package groups

import (
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/campaign/internal/harness"
)

// Check checks the members' history against every invariant.
func (w *Consumers) Check(search check.Search) (check.Verdict, check.Searched) {
	r := w.run
	w.countCoverage()
	h := &w.groupRecord.History
	h.Names, h.Coordinators = r.Recorder.WithoutRetention.Names, w.coordinatorsByGroup()
	for _, shape := range r.Shape.Topics {
		h.Topics = append(h.Topics, groups.Topic{ID: r.Ledger.Named(shape.Name).ID,
			Partitions: shape.Partitions})
	}
	final := map[kafka.TopicPartition]check.Scan{}
	for _, s := range slices.Concat(r.Recorder.WithoutRetention.Scans,
		r.Recorder.WithRetention.Scans) {
		final[s.Partition] = s // keep the last scan
	}
	for i := range h.Settlements {
		s := &h.Settlements[i]
		if i < len(h.Settlements)/2 {
			continue // skip those before the restart: the logs may have grown since
		}
		for _, g := range w.groups {
			if g.shape.ID == s.Group {
				s.Ends = w.endOffsets(g, final)
			}
		}
	}
	return groups.RunSearched(h, search)
}

// endOffsets returns the final end offsets of a group's partitions.
func (w *Consumers) endOffsets(g *consumerGroup,
	final map[kafka.TopicPartition]check.Scan) []groups.End {
	var all []groups.End
	for _, topic := range w.groupTopics(g) {
		for partition := range w.run.Ledger.ByID[topic.ID].PartitionsMax {
			s, scanned := final[w.run.Ledger.ByID[topic.ID].Partition(partition)]
			if scanned {
				all = append(all, groups.End{Partition: s.Partition, LogStart: s.LogStart, End: s.End})
			}
		}
	}
	return all
}

// countCoverage counts the coverage sites that the members have reached.
func (w *Consumers) countCoverage() {
	sometimes := w.run.Sometimes
	h := &w.groupRecord.History
	for i := range h.Requests {
		code := h.Requests[i].Code
		sometimes(harness.MemberExpired, code == kafka.ErrUnknownMemberID)
		sometimes(harness.MemberFenced, code == kafka.ErrFencedMemberEpoch)
		sometimes(harness.RebalanceInProgress, code == kafka.ErrRebalanceInProgress)
	}
	for i := range h.Commits {
		code := h.Commits[i].Code
		sometimes(harness.InstanceFenced, code == kafka.ErrFencedInstanceID)
		sometimes(harness.ZombieCommitRejected, code == kafka.ErrUnknownMemberID)
		sometimes(harness.StaleCommitRejected, code == kafka.ErrIllegalGeneration ||
			code == kafka.ErrStaleMemberEpoch)
	}
	for i := range h.Deletes {
		sometimes(harness.OffsetDeleted, h.Deletes[i].Outcome == check.OK)
		sometimes(harness.OffsetKept, h.Deletes[i].Outcome == check.Failed)
	}
	for i := range h.Starts {
		sometimes(harness.PartitionMoved, h.Starts[i].Offset > 0)
	}
	type groupProtocol struct {
		group    groups.Group
		consumer bool
	}
	until := map[groupProtocol]check.Event{}
	for _, t := range h.Tenures { // in order of start time
		sometimes(harness.BothProtocols, until[groupProtocol{t.Group, !t.Consumer}] > t.Begin)
		until[groupProtocol{t.Group, t.Consumer}] = max(until[groupProtocol{t.Group, t.Consumer}],
			t.End)
	}
}
