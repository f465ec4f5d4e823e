package appender

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
)

// bufferBytes is the size at which buffered lines are appended without waiting for Flush.
const bufferBytes = 4 << 20

type sink struct {
	task       *connect.Task
	path       string
	journal    journal
	recovered  []progress
	partitions map[connect.TopicPartition]*partition
	buffer     []byte
}

type partition struct {
	progress
	registered bool // the group's offset metadata has the token
}

// Open returns a sink that appends to the file at path, after completing an interrupted append.
func Open(task *connect.Task, path string) (connect.Sink, error) {
	s := &sink{task: task, path: path, partitions: map[connect.TopicPartition]*partition{}}
	file, err := s.openFile()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if s.journal, err = openJournal(task.Access, path); err != nil {
		return nil, err
	}
	if err := s.recover(file); err != nil {
		return nil, errors.Join(fmt.Errorf("recover %s: %w", path, err), s.Close())
	}
	return s, nil
}

// openFile opens the output file. Each append reopens it, so that it can be rotated.
func (s *sink) openFile() (*os.File, error) {
	file, err := s.task.Access.OpenFile(s.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf("%w; create its directory", err)
	}
	return file, err
}

func (s *sink) recover(file *os.File) error {
	done, err := s.journal.read(doneSlot)
	if err != nil {
		return err
	}
	s.recovered = done.Offsets
	pending, err := s.journal.read(pendingSlot)
	if err != nil || len(pending.text) == 0 || slices.Equal(pending.Offsets, done.Offsets) {
		return err
	}
	s.recovered = pending.Offsets
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	written, err := io.ReadAll(io.NewSectionReader(file, pending.Position, int64(len(pending.text))))
	if err != nil {
		return err
	}
	if size >= pending.Position && bytes.HasPrefix(pending.text, written) {
		return s.complete(file, pending, len(written))
	}
	s.task.Logger.Warn("file changed after an interrupted append; repeating the append, "+
		"which can duplicate lines", "file", s.path, "position", pending.Position)
	return s.append(file, pending)
}

// append writes e to the journal and then to the end of file, starting on a new line.
func (s *sink) append(file *os.File, e entry) (err error) {
	if e.Position, err = file.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	last := []byte{'\n'}
	if _, err := file.ReadAt(last, max(e.Position-1, 0)); err != nil && err != io.EOF {
		return err
	}
	if last[0] != '\n' {
		e.text = append([]byte{'\n'}, e.text...)
	}
	if err := s.journal.write(pendingSlot, e); err != nil {
		return err
	}
	return s.complete(file, e, 0)
}

func (s *sink) complete(file *os.File, e entry, written int) error {
	if _, err := file.Write(e.text[written:]); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if e.Position == 0 {
		if err := syncDirectory(s.task.Access, s.path); err != nil {
			return err
		}
	}
	return s.journal.finish(e)
}

// Resume implements connect.Resumer.
func (s *sink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	recovered := map[connect.TopicPartition]progress{}
	for _, p := range s.recovered {
		recovered[connect.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = p
	}
	for i, o := range offsets {
		topicID := fmt.Sprintf("%x/", o.TopicID)
		p := &partition{progress: recovered[o.TopicPartition]}
		if p.registered = p.Token == o.Metadata && strings.HasPrefix(p.Token, topicID); p.registered {
			offsets[i].Offset = max(o.Offset, p.Offset)
		} else {
			p.progress = progress{o.Topic, o.Partition, o.Offset, topicID + rand.Text()}
		}
		s.partitions[o.TopicPartition] = p
	}
	return nil
}

// Write implements connect.Sink.
func (s *sink) Write(ctx context.Context, records []connect.SinkRecord) error {
	for i := range records {
		origin := &records[i].Origin
		p := s.partitions[origin.TopicPartition]
		if !p.registered {
			if err := s.task.Commit([]connect.SinkOffset{
				{TopicPartition: origin.TopicPartition, Offset: origin.Offset, Metadata: p.Token},
			}); err != nil {
				return err
			}
			p.registered = true
		}
		if line, err := appendValue(s.buffer, records[i].Value); err == nil {
			s.buffer = append(line, '\n')
		} else if err := s.task.Reject(records[i], err); err != nil {
			return err
		}
		p.Offset = origin.Offset + 1
		if len(s.buffer) >= bufferBytes {
			if err := s.Flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// appendValue appends strings and bytes unchanged, and other values as JSON.
func appendValue(dst []byte, value data.Value) ([]byte, error) {
	switch v := value.Data.(type) {
	case string:
		return append(dst, v...), nil
	case []byte:
		if value.Schema == nil || value.Schema.Name != data.DecimalName {
			return append(dst, v...), nil
		}
	}
	return data.AppendJSON(dst, value)
}

// Flush implements connect.Sink.
func (s *sink) Flush(context.Context) error {
	if len(s.buffer) == 0 {
		return nil
	}
	e := entry{text: s.buffer}
	for _, p := range s.partitions {
		if p.registered {
			e.Offsets = append(e.Offsets, p.progress)
		}
	}
	file, err := s.openFile()
	if err != nil {
		return err
	}
	s.buffer = s.buffer[:0]
	return errors.Join(s.append(file, e), file.Close())
}

// Checkpoint implements connect.Checkpointer.
func (s *sink) Checkpoint(
	_ context.Context, consumed []connect.SinkOffset, _ bool,
) ([]connect.SinkOffset, error) {
	offsets := slices.Clone(consumed)
	for i, o := range offsets {
		offsets[i].Metadata = s.partitions[o.TopicPartition].Token
	}
	return offsets, nil
}

// Close implements connect.Sink.
func (s *sink) Close() error { return s.journal.file.Close() }
