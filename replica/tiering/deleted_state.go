package tiering

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/statetopic"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Two kinds of state topics lose records that a restore may still need:
//
//   - A stream application deletes those of a repartition topic once it has committed their
//     offsets, but the store may have earlier offsets. They are uploaded first, and kept a while.
//   - The share coordinator deletes those that its snapshots replace. The manifest drops them in
//     the commit that adds the snapshots, which is a rewrite.

const (
	// keptRounds is how long the store keeps the deleted records of a repartition topic.
	keptRounds = 10
	// uploadPoll is the pause between checks for the end of an upload.
	uploadPoll = 10 * time.Millisecond
)

// neededStart returns the first offset that the manifest must keep, given the log start offset.
func (p *partition) neededStart(start kafka.Offset) kafka.Offset {
	r, kind := &p.term, p.stateKind()
	if kind.IsBrokers() {
		return r.manifest.Start
	}
	if kind != statetopic.Repartition || r.manifest.End < start {
		return start
	}
	now := p.manager.World.Loop.Now()
	if r.deleted.offset <= r.manifest.Start {
		r.deleted = mark{start, now}
	}
	if now.Since(r.deleted.at)/keptRounds < p.manager.interval() {
		return r.manifest.Start
	}
	return min(r.deleted.offset, start)
}

// UploadBeforeDeletion uploads the records of a repartition topic below an offset, or all of them
// for NoOffset. It gives up at the deadline, and does not wait for a store that is failing.
func (m *Manager) UploadBeforeDeletion(t *task.Task, h *partitions.Hosted, end kafka.Offset,
	deadline kafka.Instant) {
	if !m.active || !h.Leads() || !m.isStored(h) {
		return
	}
	p := m.of(h)
	if p.stateKind() != statetopic.Repartition {
		return
	}
	if end == kafka.NoOffset {
		end = h.HighWatermark()
	}
	for range 2 { // maintenance that is in progress may stop at an earlier offset
		if p.problem != nil || p.exposure.saved >= end {
			return
		}
		m.enqueue(p)
		for p.queued && p.exposure.saved < end && t.Now() < deadline {
			t.Sleep(uploadPoll)
		}
	}
}
