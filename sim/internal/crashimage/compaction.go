package crashimage

import (
	"bytes"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

// recordDigest identifies a record.
type recordDigest struct {
	offset kafka.Offset
	// key is the hash of the key, and rest that of the value, timestamp and headers.
	key, rest          uint64
	keyless, tombstone bool
}

// thinnedBatch is the last compacted version of a batch that an image has had.
type thinnedBatch struct {
	digest  uint64
	records []recordDigest
}

// verifyCompacted requires that each key has its latest committed value, and that all remaining
// records are unchanged. found[i] is what remains of want[i].
//
// The first batch may have deleted records before start, which consumers skip. As in Kafka, the key
// map begins at the log start offset, so their tombstones expire without removing them.
func verifyCompacted(want []*appended, found []batch.Batch, outcomes []outcome, start kafka.Offset,
	codecs *batch.Codecs) error {
	// survives has the keys with a later committed record, and whether any of those remains.
	survives := map[uint64]bool{}
	for i, w := range slices.Backward(want) {
		if !hasRecords(w.Batch) {
			continue
		}
		left, err := w.remainingIn(found[i], codecs)
		if err != nil {
			return fmt.Errorf("read the batch at offset %d: %w", w.BaseOffset(), err)
		}
		for _, r := range slices.Backward(w.records) {
			remains := len(left) > 0 && left[len(left)-1] == r
			if remains {
				left = left[:len(left)-1]
			}
			if outcomes[i] != committed || r.keyless {
				continue
			}
			laterRemains, superseded := survives[r.key]
			switch {
			case r.tombstone:
			case !remains && !superseded:
				return fmt.Errorf("the record at offset %d is lost, and is its key's latest", r.offset)
			case r.offset < start:
			case remains && superseded && !laterRemains:
				return fmt.Errorf("the record at offset %d has outlived its tombstone", r.offset)
			}
			survives[r.key] = laterRemains || remains
		}
		if len(left) > 0 {
			return fmt.Errorf("the record at offset %d differs from the appended one",
				left[len(left)-1].offset)
		}
	}
	return nil
}

// remainingIn returns the records of a recovered version of the batch. It also sets b.records.
func (b *appended) remainingIn(version batch.Batch, codecs *batch.Codecs) (_ []recordDigest,
	err error) {
	if b.records == nil {
		b.records, err = digestRecords(b.Batch, codecs)
	}
	if err != nil || version == nil {
		return nil, err
	}
	if bytes.Equal(version, b.Batch) {
		return b.records, nil
	}
	if digest := trace.Digest(version); digest != b.thinned.digest {
		b.thinned.digest = digest
		b.thinned.records, err = digestRecords(version, codecs)
	}
	return b.thinned.records, err
}

func digestRecords(b batch.Batch, codecs *batch.Codecs) (digests []recordDigest, err error) {
	if err := b.Check(); err != nil || b.RecordCount() == 0 {
		return nil, err
	}
	records := b.Records(batch.Limits{Codecs: codecs, Passing: true})
	for records.Next() {
		r := records.Record()
		rest := chance.Combine(trace.Digest(r.Value), uint64(b.Timestamp(r)))
		for _, h := range r.Headers {
			rest = chance.Combine(rest, trace.Digest([]byte(h.Key)))
			rest = chance.Combine(rest, trace.Digest(h.Value))
		}
		digests = append(digests, recordDigest{offset: b.Offset(r), key: trace.Digest(r.Key),
			rest: rest, keyless: r.Key == nil, tombstone: r.Value == nil})
	}
	return digests, records.Err()
}
