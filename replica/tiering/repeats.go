package tiering

import (
	"crypto/sha256"

	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/task"
)

// An idle consumer commits the same offsets again and again. The mirror of __consumer_offsets omits
// a batch that only repeats what the leader has uploaded in its term, which leaves a gap as
// compaction does. The cleaner may pass such batches: it removes a record in their favour only if
// the mirror ends with an equal one.

const (
	// refreshMs is how often a repeated commit is uploaded anyway, because its timestamp decides when
	// it expires. Partitions do that at times that are staggerMs apart.
	refreshMs = 24 * 60 * 60 * 1000
	staggerMs = refreshMs / 50
)

type digest = [sha256.Size]byte

// repeats recognizes the commits that change nothing.
type repeats struct {
	partition kafka.Partition
	// uploaded maps the keys of committed offsets to their last values in the mirror.
	uploaded map[string]digest
	// end is the end of the repeats that follow the manifest, if it is above the manifest's end.
	end kafka.Offset
}

// newRepeats returns nil unless the partition has committed offsets.
func (p *partition) newRepeats() *repeats {
	if p.Topic != kafka.ConsumerOffsetsTopic {
		return nil
	}
	return &repeats{partition: p.Partition.Partition, uploaded: map[string]digest{}}
}

// after returns the offset at which uploads continue a manifest's end. r may be nil.
func (r *repeats) after(end kafka.Offset) kafka.Offset {
	if r == nil {
		return end
	}
	return max(end, r.end)
}

// digestOf identifies a committed offset. ok is false for any other record, and for a tombstone.
func (r *repeats) digestOf(key, value []byte) (_ digest, ok bool) {
	parsed, err := record.Parse(key, value)
	commit, ok := parsed.(*record.OffsetCommit)
	if err != nil || !ok || commit.Value == nil {
		return digest{}, false
	}
	v := commit.Value
	if v.ExpireTimestamp != kafka.NoTimestamp {
		v.ExpireTimestamp -= v.CommitTimestamp
	}
	v.CommitTimestamp = (v.CommitTimestamp + kafka.Timestamp(r.partition)*staggerMs) / refreshMs
	return sha256.Sum256(commit.AppendValue(nil)), true
}

// isRepeat reports whether a batch changes nothing.
func (r *repeats) isRepeat(b batch.Batch) bool {
	if b.IsTransactional() || b.Check() != nil {
		return false
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		one := records.Record()
		value, ok := r.digestOf(one.Key, one.Value)
		if !ok || value != r.uploaded[string(one.Key)] {
			return false
		}
	}
	return records.Err() == nil
}

// note records the values of a batch that is uploaded. Those of a transaction count as unknown.
func (r *repeats) note(b batch.Batch) {
	records := b.Records(batch.Limits{})
	for !b.IsControl() && records.Next() {
		one := records.Record()
		value, ok := r.digestOf(one.Key, one.Value)
		if ok && !b.IsTransactional() {
			r.uploaded[string(one.Key)] = value
		} else {
			delete(r.uploaded, string(one.Key))
		}
	}
	if records.Err() != nil {
		clear(r.uploaded)
	}
}

// filter moves the batches to upload to the front of data, which was read at an offset, and returns
// their size. It keeps the batch that reaches end. whole is false if compaction has left a gap.
func (r *repeats) filter(data []byte, offset, end kafka.Offset) (size int, whole bool) {
	whole = true
	for rest := data; len(rest) > 0; {
		b, later, err := batch.Next(rest)
		if err != nil || b.Check() != nil {
			return size + copy(data[size:], rest), whole // the upload reports the corruption
		}
		whole = whole && continuesAt(b, offset)
		offset = b.NextOffset()
		if offset >= end || !r.isRepeat(b) {
			r.note(b)
			size += copy(data[size:], b)
		}
		rest = later
	}
	return size, whole
}

// continuesAt reports whether a batch has a record for each offset from the given one to its end.
func continuesAt(b batch.Batch, offset kafka.Offset) bool {
	return b.NextOffset()-min(offset, b.BaseOffset()) == kafka.Offset(b.RecordCount())
}

// skip advances r.end over the repeats that data starts with, and reports whether it has no other
// batch.
func (r *repeats) skip(data []byte) bool {
	for {
		b, rest, err := batch.Next(data)
		if err != nil || !continuesAt(b, r.end) || !r.isRepeat(b) {
			return false
		}
		r.end = b.NextOffset()
		if len(rest) == 0 {
			return true
		}
		data = rest
	}
}

// skipRepeats passes the repeats after the manifest, and reports whether nothing else follows.
func (p *partition) skipRepeats(t *task.Task) (idle bool, err error) {
	r := p.term.repeats
	if r == nil {
		return false, nil
	}
	r.end = r.after(p.term.manifest.End)
	from, limit := r.end, p.uploadLimit()
	var data []byte
	for idle = true; idle && r.end < limit; t.Yield() {
		data, _, err = p.readLocal(t, data[:0], r.end, limit, p.manager.limits.stepBytes)
		if err != nil {
			return false, err
		}
		idle = r.skip(data)
	}
	if !p.term.isCurrent(p) {
		return false, errChanged
	}
	p.exposure.saved = r.end
	p.exposure.idleAt = 0
	if idle && r.end > from {
		p.exposure.idleAt = t.Now()
	}
	return idle, nil
}
