package index

import (
	"bytes"
	"errors"
	"math"

	"odradek/core/env"
	"odradek/core/log/internal/fileio"
	"odradek/core/task"
)

// Audit compares the entries of an index with those that its batches yield, in order.
type Audit struct {
	// unmatched are the entries from the first one that no batch has matched.
	unmatched []byte
	// short is set if the file is missing or incomplete.
	short   bool
	Rebuilt []byte
}

// Load reads all entries of an index, including the pending ones.
func (x *Audit) Load(t *task.Task, of *Index) error {
	size, pending := of.stored*of.entrySize, bytes.Clone(of.pending)
	entries, err := fileio.ReadAll(t, of.disk, of.Name, math.MaxInt32)
	if x.short = err != nil || len(entries) < size; !x.short {
		x.unmatched = append(entries[:size], pending...)
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

// Match accepts the next entry if it is the given one.
func (x *Audit) Match(entry []byte) {
	x.unmatched, _ = bytes.CutPrefix(x.unmatched, entry)
}

// IsWrong reports whether the file is incomplete or has an entry that was not matched.
func (x *Audit) IsWrong() bool { return x.short || len(x.unmatched) > 0 }
