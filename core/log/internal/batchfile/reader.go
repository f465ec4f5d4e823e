package batchfile

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/task"
)

// StepBytes is the default size of a Reader's reads.
const StepBytes = 1 << 20

// Reader reads the complete batches of File below position End, in large steps. With a nil Task it
// returns env.ErrCold instead of blocking.
type Reader struct {
	File env.File
	End  int64
	Task *task.Task
	// Step is the size of a read, or 0 for StepBytes.
	Step   int64
	Buffer []byte
	from   int64
	n      int
}

// At returns the batch at a position, which is valid until the next call. It returns batch.ErrShort
// if the batch extends beyond the end, and batch.ErrCorrupt if its length is invalid. It checks
// nothing else.
func (r *Reader) At(position int64) (batch.Batch, error) {
	b, _, err := batch.Next(r.Buffered(position))
	if !errors.Is(err, batch.ErrShort) {
		return b, err
	}
	want := int64(StepBytes)
	if r.Step > 0 {
		want = r.Step
	}
	if have := r.Buffered(position); len(have) >= batch.HeaderSize {
		want = max(want, batch.Batch(have).SizeInHeader())
	}
	if err := r.fill(position, int(min(want, r.End-position))); err != nil {
		return nil, err
	}
	b, _, err = batch.Next(r.Buffered(position))
	if !errors.Is(err, batch.ErrShort) {
		return b, err
	}
	// The batch is larger than the read above. Its header is now buffered and gives the size to read.
	have := r.Buffered(position)
	if len(have) < batch.HeaderSize {
		return nil, batch.ErrShort
	}
	size := batch.Batch(have).SizeInHeader()
	if size > r.End-position {
		return nil, batch.ErrShort
	}
	if err := r.fill(position, int(size)); err != nil {
		return nil, err
	}
	b, _, err = batch.Next(r.Buffered(position))
	return b, err
}

// Buffered returns the buffered bytes from a position on.
func (r *Reader) Buffered(position int64) []byte {
	if position < r.from || position >= r.from+int64(r.n) {
		return nil
	}
	return r.Buffer[position-r.from : r.n]
}

func (r *Reader) fill(position int64, want int) error {
	if cap(r.Buffer) < want {
		r.Buffer = make([]byte, want)
	}
	r.Buffer = r.Buffer[:cap(r.Buffer)]
	n, err := fileio.ReadAt(r.Task, r.File, r.Buffer[:want], kafka.Position(position))
	r.from, r.n = position, n
	return err
}

// CompletePrefix returns the longest prefix of b that consists of complete batches.
func CompletePrefix(b []byte) []byte {
	rest := b
	for {
		_, after, err := batch.Next(rest)
		if err != nil {
			return b[:len(b)-len(rest)]
		}
		rest = after
	}
}
