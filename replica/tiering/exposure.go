package tiering

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
)

// The loss window limits how long a record stays only local. Clients choose timestamps, so a leader
// measures that time itself, by noting its high watermark in each round. It does not know the age
// of the records that it finds after an election or a restart, and uploads those at once.

const (
	noWindow time.Duration = -1
	// roundsPerWindow is the least number of rounds in a window. A record is due two rounds before its
	// window ends, which leaves one round for the upload or for an election.
	roundsPerWindow = 3
	// windowMin keeps a tiny window from making the rounds a busy loop.
	windowMin = 300 * time.Millisecond
	// marksMax limits the marks of a partition.
	marksMax = 32
)

// mark is an offset, and the time at which it was observed.
type mark struct {
	offset kafka.Offset
	at     kafka.Instant
}

// exposure tracks the records that are not uploaded, during one leadership.
type exposure struct {
	// number is Hosted.LeadershipsLost.
	number int
	// marks ascend. The records from a mark's offset on have arrived after its time.
	marks []mark
	// inherited is the end of the records whose age is unknown.
	inherited kafka.Offset
	// saved is the offset below which nothing needs an upload, or NoOffset if that is unknown.
	saved kafka.Offset
	// savedBytes is the position of the offset measured in its local segment.
	savedBytes int64
	measured   kafka.Offset
	// idleAt is the time of the last check if it found only repeated commits, and otherwise 0.
	idleAt kafka.Instant
}

// window returns the node's loss window, or noWindow.
func (m *Manager) window() time.Duration {
	if m.Node.Remote.LossWindowMs < 0 {
		return noWindow
	}
	return max(kafka.Milliseconds(m.Node.Remote.LossWindowMs), windowMin)
}

// window returns the partition's loss window. Settings that pause or delay uploads override it.
func (p *partition) window() time.Duration {
	lags := p.Remote.CopyLagMs != 0 && p.Remote.CopyLagBytes != 0
	if p.Remote.CopyDisabled || (lags && !p.isMirror() && !p.stateKind().IsBackedUp()) {
		return noWindow
	}
	return p.manager.window()
}

// isResponsible reports whether this broker must upload the partition.
func (p *partition) isResponsible() bool {
	return p.Leads() && p.manager.isStored(p.Hosted) && p.Log.Failed() == nil
}

// isTracked reports whether the exposure is that of the current leadership.
func (p *partition) isTracked() bool {
	return len(p.exposure.marks) > 0 && p.exposure.number == p.LeadershipsLost
}

// noteArrivals adds a mark.
func (p *partition) noteArrivals() {
	e, m := &p.exposure, p.manager
	now := m.World.Loop.Now()
	if !p.isResponsible() {
		*e = exposure{}
		return
	}
	if !p.isTracked() {
		*e = exposure{number: p.LeadershipsLost, saved: kafka.NoOffset, marks: []mark{{0, m.lastRoundAt}}}
		if m.lastRound.IncludesID(p.Partition.Topic) {
			e.inherited = p.Log.LogEndOffset()
		}
		if p.term.isCurrent(p) && p.term.manifest != nil { // it was elected while it was queued
			e.saved = p.term.manifest.End
		}
	}
	e.marks = slices.Delete(e.marks, 0, e.markOf(p.firstUnsaved()))
	e.add(mark{p.HighWatermark(), now})
}

// add appends a mark. If there are too many, it drops the one that matters least, which makes some
// records seem older.
func (e *exposure) add(next mark) {
	if last := &e.marks[len(e.marks)-1]; last.offset >= next.offset {
		last.at = next.at
		return
	}
	e.marks = append(e.marks, next)
	if len(e.marks) <= marksMax {
		return
	}
	span := func(i int) time.Duration { return e.marks[i+1].at.Since(e.marks[i-1].at) }
	least := 1
	for i := 2; i < marksMax; i++ {
		if span(i) < span(least) {
			least = i
		}
	}
	e.marks = slices.Delete(e.marks, least, least+1)
}

// markOf returns the index of the last mark at or below an offset, or 0.
func (e *exposure) markOf(offset kafka.Offset) (i int) {
	for i+1 < len(e.marks) && e.marks[i+1].offset <= offset {
		i++
	}
	return i
}

func (p *partition) firstUnsaved() kafka.Offset {
	return max(p.exposure.saved, p.Log.LocalStartOffset())
}

// ageAt returns how long the record at an offset has waited. The partition must be tracked.
func (p *partition) ageAt(offset kafka.Offset) time.Duration {
	e := &p.exposure
	return p.manager.World.Loop.Now().Since(e.marks[e.markOf(offset)].at)
}

// isDue reports whether the record at an offset must be uploaded although its segment is open.
func (p *partition) isDue(offset kafka.Offset) bool {
	if p.stateKind().IsBackedUp() {
		return true
	}
	window := p.window()
	if window == noWindow || !p.isTracked() {
		return false
	}
	return offset < p.exposure.inherited || p.ageAt(offset) >= window-2*p.manager.interval()
}

// dueEnd returns the end of all that can be uploaded if the record at from is due, and otherwise
// from.
func (p *partition) dueEnd(from kafka.Offset) kafka.Offset {
	if from >= p.LastStableOffset() || !p.isDue(from) {
		return from
	}
	if p.Log.DurableEndOffset() < p.LastStableOffset() {
		p.Log.RequestCheckpoint()
	}
	return max(from, p.uploadLimit())
}

// bytesAfter returns the size of the active segment and of the others that end after an offset.
func (p *partition) bytesAfter(offset kafka.Offset) int64 {
	_, closed := p.Log.ClosedAfter(kafka.NoOffset)
	_, later := p.Log.ClosedAfter(offset)
	return p.Log.SizeBytes() - closed + later
}

// measureSaved finds the position of the first unsaved record, so that reports need no disk.
func (p *partition) measureSaved(t *task.Task) {
	e, first := &p.exposure, p.firstUnsaved()
	if !p.term.isCurrent(p) || first == e.measured {
		return
	}
	if unsaved, err := p.Log.BytesFrom(t, first); err == nil && p.term.isCurrent(p) {
		e.measured = first
		e.savedBytes = p.bytesAfter(first) - unsaved
	}
}

// unsavedBytes returns the size of the log from the first unsaved record on.
func (p *partition) unsavedBytes() int64 {
	e, first := &p.exposure, p.firstUnsaved()
	if first >= p.Log.LogEndOffset() {
		return 0
	}
	bytes := p.bytesAfter(first)
	startsSegment := p.Log.ClosedEndAfter(first-1) == first
	if first != e.measured || startsSegment || e.savedBytes >= bytes {
		return bytes
	}
	return bytes - e.savedBytes
}

// exposed describes the records that are only local. The broker must be responsible for them.
func (p *partition) exposed() *dirstate.Exposure {
	m, e := p.manager, &p.exposure
	report := &dirstate.Exposure{BackupOnly: !m.isTiered(p.Hosted), WindowMs: -1}
	if window := p.window(); window != noWindow {
		report.WindowMs = window.Milliseconds()
	}
	if !p.isTracked() {
		p.noteArrivals()
	}
	first := p.firstUnsaved()
	records := int64(p.HighWatermark() - first)
	switch {
	case records <= 0:
		return report
	case e.idleAt != 0 && m.World.Loop.Now().Since(e.idleAt)/2 < m.interval():
		report.Unchecked = records
		return report
	case e.saved == kafka.NoOffset:
		report.Records, report.Bytes = -1, -1
	default:
		report.Records, report.Bytes = records, p.unsavedBytes()
	}
	report.AgeMs = p.ageAt(first).Milliseconds()
	return report
}

// Overdue counts the partitions whose loss window is exceeded.
func (m *Manager) Overdue() (count int64) {
	for _, p := range m.states {
		if p != nil && p.isResponsible() && p.exposed().IsOverdue() {
			count++
		}
	}
	return count
}
