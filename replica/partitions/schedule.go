package partitions

import (
	"cmp"
	"iter"

	"odradek/core/base/opaque"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/order"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica"
)

// sweep is a periodic job that visits only the partitions that are due. Any change to a partition
// makes it due for every sweep. After a visit, the sweep sets the wall time at which the unchanged
// partition is due again.
type sweep int

const (
	retentionSweep sweep = iota
	compactionSweep
	watermarkSweep
	sweepCount
)

// visit is an entry in the schedule of a sweep. A schedule has at most one entry for each hosted
// partition.
type visit struct {
	at     kafka.Timestamp
	hosted *Hosted
}

func newSchedule() opaque.Map[visit, struct{}] {
	return order.NewMap[visit, struct{}](func(a, b visit) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		return a.hosted.Partition.Compare(b.hosted.Partition)
	})
}

// beginSweeps adds a new partition to the schedules.
func (h *Hosted) beginSweeps() {
	for k := range sweepCount {
		h.dueAt[k] = log.NeverDue
	}
	h.watch.Owner = h
	h.Log.OnChange(func() {
		h.recount()
		h.markChanged()
	})
	h.markChanged()
}

// endSweeps removes a retired partition from the schedules.
func (h *Hosted) endSweeps() {
	for k := range sweepCount {
		h.setDue(k, log.NeverDue)
	}
}

// Moved implements replica.Watcher.
func (h *Hosted) Moved(*replica.Watch) { h.markChanged() }

func (h *Hosted) markChanged() {
	for k := range sweepCount {
		if h.dueAt[k] != log.AlwaysDue && !h.Retired {
			h.setDue(k, log.AlwaysDue)
		}
	}
}

// skipUntil makes a sweep skip the partition until a wall time or its next change.
func (h *Hosted) skipUntil(k sweep, at kafka.Timestamp) {
	if h.Retired || h.Truncating {
		return
	}
	h.table.visitedAt = max(h.table.visitedAt, h.table.Clock.Wall())
	h.setDue(k, at)
	h.WatchChange(&h.watch)
}

func (h *Hosted) setDue(k sweep, at kafka.Timestamp) {
	if h.dueAt[k] == at {
		return
	}
	schedule := h.table.schedules[k]
	schedule.Delete(visit{h.dueAt[k], h})
	if h.dueAt[k] = at; at != log.NeverDue {
		schedule.Put(visit{at, h}, struct{}{})
	}
}

// due iterates over the partitions that a sweep must visit now. They stay due until skipUntil.
func (tbl *Table) due(t *task.Task, k sweep) iter.Seq[*Hosted] {
	var list []*Hosted
	now := tbl.World.Clock.Wall()
	for v := range tbl.schedules[k].Entries() {
		if v.at > now {
			break
		}
		tbl.World.Trace.Sometimes("an unchanged partition reaches a sweep deadline",
			v.at != log.AlwaysDue)
		list = append(list, v.hosted)
	}
	return tbl.paced(t, list)
}

// paced iterates over the partitions of a list that are still hosted, and yields at intervals.
func (tbl *Table) paced(t *task.Task, list []*Hosted) iter.Seq[*Hosted] {
	return func(yield func(*Hosted) bool) {
		perTurn := tbl.partitionsPerTurn()
		for i, hosted := range list {
			if i > 0 && i%perTurn == 0 {
				t.Yield()
			}
			t.Pace(1)
			if tbl.byID[hosted.Partition] == hosted && !yield(hosted) {
				return
			}
		}
	}
}

func (tbl *Table) partitionsPerTurn() int {
	return tbl.World.Limit("hosted partitions per turn", 2, shard.PartitionsPerTurn)
}
