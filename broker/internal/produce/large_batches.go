package produce

import (
	"bytes"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A few kilobytes may decompress to gigabytes, and compressing a large batch anew takes long,
// too. The records of such a long batch are looked at beside the shard, which serves others
// meanwhile. Only what is for the same partition waits behind it, so that the order of appends
// stays the order of requests:
//
//	partition 1   | small, appended at once |  long  | small | small |   in Shard.deferred
//	partition 2   | small, appended at once | small, appended at once |
//
// A shard looks at one long batch at a time: whatever clients send, it takes one more thread,
// and one more set of the codecs' windows.

// deferredBytesMax bounds the batches that wait in Shard.deferred, in bytes. A connection's
// limit of unanswered requests is no bound: those that wait too long are answered. It is more
// than a partition gets from its clients while a long batch is looked at.
const deferredBytesMax = 64 << 20

// deferredEntry is an entry of a Produce request in Shard.deferred.
type deferredEntry struct {
	delayedEntry
	hosted *partition
}

func (d *deferredEntry) bytes() int { return len(d.leg.produce.entries[d.entry].records) }

// deferProduce puts an entry behind the long batches of the shard, or refuses it if too much
// waits there. Clients then send it again after a while.
func (s *Handler) deferProduce(leg *produceLeg, entry int, hosted *partition) {
	d := deferredEntry{delayedEntry{leg, entry}, hosted}
	if len(s.deferred) > 0 && s.deferredBytes+d.bytes() > deferredBytesMax {
		outcome := &leg.produce.response.Partitions[entry]
		outcome.Error = kafka.ErrRequestTimedOut
		outcome.ErrorMessage = "too much waits for large batches to be decompressed"
		leg.produce.entries[entry].pending = false
		return
	}
	leg.waiting++
	hosted.deferred++
	s.deferredBytes += d.bytes()
	s.deferred = append(s.deferred, d)
	if len(s.deferred) == 1 {
		s.World.Loop.Spawn("produce long batches", s.appendDeferred)
	}
}

// appendDeferred appends what waits in Shard.deferred, in order.
func (s *Handler) appendDeferred(t *task.Task) {
	s.World.Trace.Sometimes("a batch is looked at beside the shard", true)
	codecs := new(batch.Codecs) // not the shard's, which others use meanwhile
	for len(s.deferred) > 0 {
		d := s.deferred[0]
		s.appendWaiting(t, &d, codecs)
		// Only now: while the entry is listed, later ones wait behind it.
		d.hosted.deferred--
		s.deferredBytes -= d.bytes()
		s.deferred[0] = deferredEntry{}
		s.deferred = s.deferred[1:]
		d.leg.entryDone()
	}
	s.deferred = nil
}

// appendWaiting appends one entry, when its records were looked at if it is long, and when
// the journal has room.
func (s *Handler) appendWaiting(t *task.Task, d *deferredEntry, codecs *batch.Codecs) {
	p := d.leg.produce
	e := &p.entries[d.entry]
	for {
		if e.large && e.verdict == nil {
			e.verdict = s.validateOnWorker(t, d.hosted, e.records, p.header.Version, codecs)
		}
		if d.hosted.Retired {
			p.response.Partitions[d.entry].Error, e.pending = s.partitions.AbsentCode(e.id), false
			return
		}
		if !s.isCongested(d.leg, d.entry) && d.leg.appendTo(d.hosted, d.entry) {
			return
		}
		if e.unverified {
			s.queueForVerification(d.leg, d.entry, d.hosted)
			return
		}
		if !e.large || e.verdict != nil {
			// An error is the journal's failure, which the append then answers.
			_ = s.store.Journal.AwaitReady(t, max(len(e.records), e.spaceNeeded), kafka.Never)
		}
	}
}

// validateOnWorker is batch.Validate beside the shard. The batch is copied: its buffer is the
// network's, which may end with the shard before the work does.
func (s *Handler) validateOnWorker(t *task.Task, hosted *partition, records []byte, version int16,
	codecs *batch.Codecs) *batch.Verdict {
	rules := hosted.Rules
	rules.Now, rules.ProduceVersion = s.World.Clock.Wall(), version
	rules.AtOnce, rules.Codecs = false, codecs
	records = bytes.Clone(records)
	verdict := new(batch.Verdict)
	s.World.Beside(t, func() { *verdict = batch.Validate(records, &rules) })
	return verdict
}
