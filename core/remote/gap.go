package remote

import (
	"math"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A gap is a segment that stands for lost records. It has only empty batches, like those that
// compaction leaves, so every release and every client passes it. It needs no transaction markers,
// because a response has the batches of one segment, and each segment lists its aborted
// transactions.

// gapMark is the upper half of Name.Random in a gap. Unlike a field of the manifest, a name
// survives the loss of the manifest.
const gapMark = 0xffff_0000

// IsGap reports whether a segment stands for lost records.
func (e *Entry) IsGap() bool {
	return e.Level == 0 && e.Random>>32 == gapMark && e.MaxTimestamp < 0
}

// Gaps returns the gaps of a manifest. It reads all pages.
func (b *Bucket) Gaps(t *task.Task, m *Manifest) (gaps []Entry, err error) {
	err = b.Walk(t, m, m.Start, func(e Entry) Step {
		if e.IsGap() {
			gaps = append(gaps, e)
		}
		return Enter
	})
	return gaps, err
}

// EmptyBatches returns batches without records for the offsets [base, end), in m's leader epochs.
func (m *Manifest) EmptyBatches(base, end kafka.Offset) (batches []byte) {
	for base < end {
		next := min(end, base+math.MaxInt32)
		for _, e := range m.Epochs {
			if e.Start > base {
				next = min(next, e.Start)
			}
		}
		b := batch.NewBuilder().At(base, m.EpochAt(base)).Span(int32(next - base - 1))
		b.Append(kafka.NoTimestamp, nil, nil)
		batches = append(batches, b.Build().Emptied()...)
		base = next
	}
	return batches
}

// PutGap stores a gap with the offsets and the writer of a name. Retention counts from newest.
func (b *Bucket) PutGap(t *task.Task, m *Manifest, lost Name, newest kafka.Timestamp) (
	*Upload, error) {
	s := Segment{Batches: m.EmptyBatches(lost.Base, lost.End)}
	u, err := b.Prepare(t, s, lost.Base, lost.Writer, newest)
	if err != nil {
		return nil, err
	}
	u.Entry.Random = gapMark<<32 | u.Entry.Random>>32
	_, err = b.Put(t, m, u)
	return u, err
}

// SkipTo extends an uncommitted manifest by a gap in its writer's leader epoch, so that consumers
// and replicas which have the lost records detect the divergence. As after a restore, the log
// continues without the earlier producers.
func (b *Bucket) SkipTo(t *task.Task, next *Manifest, end kafka.Offset, now kafka.Timestamp) error {
	if next.EpochAt(next.End) < next.Writer.Epoch {
		next.Epochs = append(next.Epochs, EpochStart{next.Writer.Epoch, next.End})
	}
	u, err := b.PutGap(t, next, Name{Base: next.End, End: end, Writer: next.Writer}, now)
	if err != nil {
		return err
	}
	next.RestoredEnd = end
	return b.Append(t, next, u)
}
