package fileio

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ChunkBytes is the size of a chunk. A smaller file takes one read or write.
const ChunkBytes = 128 << 10

// ChunkWriter appends to a new file. After an error it discards its input.
type ChunkWriter struct {
	task    *task.Task
	file    env.File
	buffer  []byte
	written kafka.Position
	err     error
}

// ReplaceChunked is env.ReplaceFile for the contents that fill writes. If fill fails, the old file
// stays.
func ReplaceChunked(
	t *task.Task, disk env.Disk, name, temporary string, fill func(*ChunkWriter) error,
) error {
	if err := disk.Remove(temporary); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	file, err := disk.Create(temporary)
	if err != nil {
		return err
	}
	w := &ChunkWriter{task: t, file: file}
	err = fill(w)
	if err == nil {
		w.flush()
		err = w.err
	}
	if err == nil {
		err = file.Sync(t)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		_ = disk.Remove(temporary) // frees the space in case the disk is full
		return fmt.Errorf("write %s: %w", temporary, err)
	}
	return disk.Rename(temporary, name)
}

// Append adds bytes to the end of the file. It may yield.
func (w *ChunkWriter) Append(p []byte) {
	for len(p) > 0 && w.err == nil {
		if len(w.buffer) == ChunkBytes {
			w.flush()
			w.task.Yield()
		}
		n := min(len(p), ChunkBytes-len(w.buffer))
		w.buffer = append(w.buffer, p[:n]...)
		p = p[n:]
	}
}

// SetHeader overwrites the first bytes that were appended, which must be within one chunk.
func (w *ChunkWriter) SetHeader(header []byte) {
	if w.written == 0 {
		copy(w.buffer, header)
	} else if w.err == nil {
		w.err = w.file.WriteAt(header, 0)
	}
}

func (w *ChunkWriter) flush() {
	if w.err == nil {
		w.err = w.file.WriteAt(w.buffer, w.written)
	}
	w.written += kafka.Position(len(w.buffer))
	w.buffer = w.buffer[:0]
}

// ReadChunked passes the chunks of a file to visit, in order. A chunk is valid until the next one
// is read.
func ReadChunked(t *task.Task, file env.File, visit func(chunk []byte)) error {
	size := file.Size()
	buffer := make([]byte, min(size, ChunkBytes))
	for at := int64(0); at < size; at += ChunkBytes {
		if at > 0 {
			t.Yield()
		}
		chunk := buffer[:min(size-at, ChunkBytes)]
		n, err := file.ReadAt(t, chunk, kafka.Position(at))
		if err != nil {
			return fmt.Errorf("read %s: %w", file.Name(), err)
		}
		clear(chunk[n:])
		visit(chunk)
	}
	return nil
}
