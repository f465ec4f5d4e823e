package bridge

import (
	"time"

	"odradek/sim"
	"odradek/sim/trace"
)

const (
	// recordedBytesMax bounds the memory for a timeline, and thereby the size of its page.
	recordedBytesMax = 128 << 20
	// entryBytes is what an entry counts in addition to its payload.
	entryBytes = 384
)

// recorder ends the recording when it becomes too large.
type recorder struct {
	recording *trace.Recording
	// payloadBytes is the size of that many messages and notes.
	messages, notes, payloadBytes int
	// endedAt is 0 while the recording continues.
	endedAt time.Duration
}

func (c *Cluster) limitRecording() {
	r := &c.recorder
	if r.recording == nil || r.endedAt > 0 {
		return
	}
	for ; r.messages < len(r.recording.Messages); r.messages++ {
		r.payloadBytes += len(r.recording.Messages[r.messages].Payload)
	}
	for ; r.notes < len(r.recording.Notes); r.notes++ {
		r.payloadBytes += len(r.recording.Notes[r.notes].Subject)
	}
	entries := r.messages + r.notes + len(r.recording.Disk) + len(r.recording.Connections)
	if r.payloadBytes+entries*entryBytes < recordedBytesMax {
		return
	}
	c.Emit(Event{Kind: Notice, Who: Tester, Text: "the timeline is full, and ends here"})
	r.endedAt = c.Now()
	c.World.Trace().Recording = nil
	if p := &r.recording.Partitions; !p.Full {
		p.Full, p.FullAt = true, c.World.Now()
	}
}

// finish adds a recording that ended early to the report. Its messages in flight were not lost, so
// it is not closed.
func (r *recorder) finish(report *sim.Report) { report.Recording = r.recording }

// TimelineEnd returns the time at which the timeline became full, or 0.
func (c *Cluster) TimelineEnd() time.Duration { return c.recorder.endedAt }
