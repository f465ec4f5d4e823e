package chunked

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Bytes is the size of a chunk. A smaller file takes one read or write.
const Bytes = 128 << 10

// Writer appends to a new file. After an error it discards its input.
type Writer struct {
	task    *task.Task
	file    env.File
	buffer  []byte
	written kafka.Position
	err     error
}

// Replace is env.ReplaceFile for the contents that fill writes. If fill fails, the old file stays.
func Replace(t *task.Task, disk env.Disk, name, temporary string, fill func(*Writer) error) error {
	if err := disk.Remove(temporary); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	file, err := disk.Create(temporary)
	if err != nil {
		return err
	}
	w := &Writer{task: t, file: file}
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
func (w *Writer) Append(p []byte) {
	for len(p) > 0 && w.err == nil {
		if len(w.buffer) == Bytes {
			w.flush()
			w.task.Yield()
		}
		n := min(len(p), Bytes-len(w.buffer))
		w.buffer = append(w.buffer, p[:n]...)
		p = p[n:]
	}
}

// SetHeader overwrites the first bytes that were appended, which must be within one chunk.
func (w *Writer) SetHeader(header []byte) {
	if w.written == 0 {
		copy(w.buffer, header)
	} else if w.err == nil {
		w.err = w.file.WriteAt(header, 0)
	}
}

func (w *Writer) flush() {
	if w.err == nil {
		w.err = w.file.WriteAt(w.buffer, w.written)
	}
	w.written += kafka.Position(len(w.buffer))
	w.buffer = w.buffer[:0]
}

// Read passes the chunks of a file to visit, in order. A chunk is valid until the next one is read.
func Read(t *task.Task, file env.File, visit func(chunk []byte)) error {
	size := file.Size()
	buffer := make([]byte, min(size, Bytes))
	for at := int64(0); at < size; at += Bytes {
		if at > 0 {
			t.Yield()
		}
		chunk := buffer[:min(size-at, Bytes)]
		n, err := file.ReadAt(t, chunk, kafka.Position(at))
		if err != nil {
			return fmt.Errorf("read %s: %w", file.Name(), err)
		}
		clear(chunk[n:])
		visit(chunk)
	}
	return nil
}
