package mirror

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

const (
	// tailOffsets is the step in which a restored target is searched backwards for its last copies.
	tailOffsets = 1 << 16
	// searchOffsetsMax is how far after the stored position their originals are searched.
	searchOffsetsMax = 4 << 20
)

// fingerprint is equal for a record and its copy, unless a transform has changed the copy.
type fingerprint struct {
	millis   int64
	checksum uint32
}

func fingerprintOf(r *kgo.Record) fingerprint {
	return fingerprint{r.Timestamp.UnixMilli(), recordChecksum(r)}
}

// tail holds the last copies in a target partition.
type tail struct {
	counts     map[fingerprint]int
	last       fingerprint
	lastOffset int64
	millisMin  int64
}

// realign returns the source offset after the original of the target's last copy. It returns
// NoOffset if the partition has neither a position nor copies. It finds the original by timestamp,
// key and value, so it needs Read on the target topic, and fails if a transform has changed the
// copies.
func (t *starter) realign(ctx context.Context, m *inheritedMap, sourceRestored bool) (
	int64, error,
) {
	source, target, anchored := m.anchor()
	copies, err := t.readTail(ctx, max(target, t.targetStart))
	switch {
	case err != nil:
		return 0, readError("target", err)
	case len(copies.counts) > 0:
		_, compacted := t.tombstoneMillis[t.p.Topic]
		return t.findOriginals(ctx, copies, source, compacted || sourceRestored)
	case anchored && t.next == t.sourceStart && t.next == source+1:
		return t.next, nil // a map does not cover the transaction marker that ends an expired log
	case anchored:
		return source, nil
	case t.next == connect.NoOffset:
		return t.next, nil
	case t.targetStart > 0:
		return 0, divergence("the target was restored without its offset map, and has no copy left " +
			"that shows how far it had come")
	case t.sourceStart > 0:
		t.task.ReportLoss(partitionPart(t.p.TopicPartition), fmt.Errorf("the target was restored "+
			"without its copies, and the source has no records before offset %d", t.sourceStart))
	}
	return t.sourceStart, nil
}

// readTail returns the last copies from a target offset on.
func (t *starter) readTail(ctx context.Context, from int64) (tail, error) {
	copies := tail{counts: map[fingerprint]int{}, millisMin: math.MaxInt64}
	stream := routeStream{From: logTagOf(t.link.source.ID, t.sourceLog),
		To: logTagOf(t.target.ID, t.targetLog)}
	for end := t.targetEnd; end > from && len(copies.counts) == 0; end -= tailOffsets {
		// Steps overlap, so that the last copy comes with the equal ones before it.
		err := t.targetLog.ScanRange(ctx, max(from, end-2*tailOffsets), end, func(r *kgo.Record) bool {
			if t.mayHaveWritten(stream, r) {
				copies.last, copies.lastOffset = fingerprintOf(r), r.Offset
				copies.counts[copies.last]++
				copies.millisMin = min(copies.millisMin, copies.last.millis)
			}
			return true
		})
		if err != nil {
			return copies, err
		}
		if copies.lastOffset < end-tailOffsets {
			clear(copies.counts)
		}
	}
	return copies, nil
}

// findOriginals returns the source offset after the last original of the copies. If mayLack is set,
// the source need not have the last one any more.
func (t *starter) findOriginals(ctx context.Context, copies tail, from int64, mayLack bool) (
	int64, error,
) {
	first, err := t.sourceLog.FirstAt(ctx, copies.millisMin)
	if err != nil {
		return 0, readError("source", err)
	}
	from = max(from, first, t.sourceStart)
	to := min(max(from, t.next)+searchOffsetsMax, t.sourceEnd)
	next := int64(connect.NoOffset)
	err = t.sourceLog.ScanRange(ctx, from, to, func(r *kgo.Record) bool {
		if f := fingerprintOf(r); copies.counts[f] > 0 {
			copies.counts[f]--
			next = r.Offset + 1
		}
		return copies.counts[copies.last] > 0
	})
	if err != nil && !errors.Is(err, kerr.UnstableOffsetCommit) { // no original follows that
		return 0, readError("source", err)
	}
	if next == connect.NoOffset || (copies.counts[copies.last] > 0 && !mayLack) {
		return 0, divergence(fmt.Sprintf("the target was restored, and the source has no record that "+
			"equals the last copy, at target offset %d", copies.lastOffset))
	}
	return next, nil
}
