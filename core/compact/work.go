package compact

import (
	"odradek/core/batch"
	"odradek/core/kafka"
)

// blockRecords is the number of records processed together, so that their key map cache misses
// overlap.
const blockRecords = 64

// Work is scratch memory for compaction, reused from batch to batch. The zero value is ready to
// use.
type Work struct {
	codecs   batch.Codecs
	outlines [blockRecords]batch.Outline
	prints   [blockRecords]fingerprint
	selected batch.Selection
	// output is the last batch built by thin.
	output batch.Batch
}

// hashKeys computes the fingerprints of block's keys into w.prints, and prefetches their slots.
func (w *Work) hashKeys(m *KeyMap, block []batch.Outline) {
	for i := range block {
		w.prints[i] = m.secret.of(block[i].Key)
	}
	m.warm(w.prints[:len(block)])
}

// thin builds a batch from the selected records.
func (w *Work) thin(b batch.Batch, o *batch.Outlines, horizon kafka.Timestamp) batch.Batch {
	w.output = w.codecs.Thin(w.output, b, o, &w.selected, horizon)
	return w.output
}

// Note adds the keys of b's records in [from, to) to the map, ignoring control batches. It returns
// the first offset not covered: the end of the batch or of the range, or an earlier offset if the
// map is full. b must not belong to an aborted transaction. If b is malformed, Note adds none of
// its keys, and returns the error from package batch along with the end.
func (m *KeyMap) Note(
	b batch.Batch, from, to kafka.Offset, w *Work,
) (end kafka.Offset, err error) {
	end = min(b.NextOffset(), to)
	if b.IsControl() {
		return end, nil
	}
	outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
	for block := outlines.Next(w.outlines[:]); len(block) > 0; block = outlines.Next(w.outlines[:]) {
		w.hashKeys(m, block)
		for i := range block {
			offset := b.BaseOffset() + kafka.Offset(block[i].OffsetDelta)
			if block[i].Key != nil && offset >= from && offset < to && !m.put(w.prints[i], offset) {
				return offset, nil
			}
		}
	}
	return end, outlines.Err()
}
