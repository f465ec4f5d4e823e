package compact

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// blockRecords is the number of records processed together, so that their key map cache misses
// overlap.
const blockRecords = 64

// heldKeysMax limits the keys that Note holds back, to bound its memory.
const heldKeysMax = 1 << 16

// Work is scratch memory for compaction, reused from batch to batch. The zero value is ready to
// use.
type Work struct {
	codecs   batch.Codecs
	outlines [blockRecords]batch.Outline
	prints   [blockRecords]fingerprint
	selected batch.Selection
	// heldKeys and heldOffsets describe the records that Note has not added to the key map yet.
	heldKeys    []fingerprint
	heldOffsets []kafka.Offset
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
	// The keys are held back until the whole batch has proved well-formed. A batch with too many
	// for that is checked in advance.
	if b.RecordCount() > heldKeysMax {
		outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
		if err := outlines.Finish(); err != nil {
			return end, err
		}
	}
	w.clearHeld()
	outlines := b.Outlines(&w.codecs, batch.DefaultDecompressedMax)
	for block := outlines.Next(w.outlines[:]); len(block) > 0; block = outlines.Next(w.outlines[:]) {
		if len(w.heldKeys) >= heldKeysMax {
			if covered := m.putHeld(w, end); covered < end {
				return covered, nil
			}
			w.clearHeld()
		}
		for i := range block {
			offset := b.BaseOffset() + kafka.Offset(block[i].OffsetDelta)
			if block[i].Key != nil && offset >= from && offset < to {
				w.heldKeys = append(w.heldKeys, m.secret.of(block[i].Key))
				w.heldOffsets = append(w.heldOffsets, offset)
			}
		}
	}
	if err := outlines.Err(); err != nil {
		return end, err
	}
	return m.putHeld(w, end), nil
}

func (w *Work) clearHeld() { w.heldKeys, w.heldOffsets = w.heldKeys[:0], w.heldOffsets[:0] }

// putHeld adds the held keys to the map. It returns the offset of the first that does not fit, or
// end if all do.
func (m *KeyMap) putHeld(w *Work, end kafka.Offset) kafka.Offset {
	offsets := w.heldOffsets
	for keys := range slices.Chunk(w.heldKeys, blockRecords) {
		m.warm(keys)
		for i, key := range keys {
			if !m.put(key, offsets[i]) {
				return offsets[i]
			}
		}
		offsets = offsets[len(keys):]
	}
	return end
}
