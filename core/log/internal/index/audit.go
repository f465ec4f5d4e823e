package index

import (
	"bytes"
	"errors"
	"math"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/task"
)

// Audit compares an index file with the entries computed from the segment's batches, in order.
type Audit struct {
	// unmatched are the file's entries that Match has not consumed yet.
	unmatched []byte
	// short is set if the file is missing, unreadable or incomplete.
	short bool
	// Rebuilt collects the entries for a new index file, in case the existing file is wrong. The
	// caller appends to it.
	Rebuilt []byte
}

// Load reads all entries of an index, including the pending ones.
func (a *Audit) Load(t *task.Task, of *Index) error {
	size, pending := of.stored*of.entrySize, bytes.Clone(of.pending)
	var entries []byte
	err := fileio.Reread(func() (err error) {
		entries, err = fileio.ReadAll(t, of.disk, of.Name, math.MaxInt32)
		return err
	})
	if a.short = err != nil || len(entries) < size; !a.short {
		a.unmatched = append(entries[:size], pending...)
	}
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrIO) {
		return nil
	}
	return err
}

// Match consumes the first unmatched entry of the file if it equals the given entry.
func (a *Audit) Match(entry []byte) {
	a.unmatched, _ = bytes.CutPrefix(a.unmatched, entry)
}

// IsWrong reports whether the file is incomplete or has an entry that was not matched.
func (a *Audit) IsWrong() bool { return a.short || len(a.unmatched) > 0 }
