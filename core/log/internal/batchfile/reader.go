package batchfile

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/task"
)

// StepBytes is how much is read at a time by those who read all of a file.
const StepBytes = 1 << 20

// Reader reads whole batches of a file, in large steps.
type Reader struct {
	File env.File
	End  int64
	Task *task.Task
	// Step is how much is read at a time; 0 means scanBytes.
	Step   int64
	Buffer []byte
	from   int64
	n      int
}

// At returns the batch that begins at position, valid until the next call.
// batch.ErrShort: the bytes end before it does; batch.ErrCorrupt: its length
// can't be true. It is not checked further.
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
	// The first reading only told how long the batch says it is.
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

// Buffered is what the buffer holds from position on.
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

// CompletePrefix is what b begins with: as many batches as are whole.
func CompletePrefix(b []byte) []byte {
	rest := b
	for {
		_, behind, err := batch.Next(rest)
		if err != nil {
			return b[:len(b)-len(rest)]
		}
		rest = behind
	}
}
