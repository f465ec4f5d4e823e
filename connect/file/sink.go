package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
	"odradek/connect/internal/extension"
)

// The file sink appends records to a file exactly once.
//
// Each append is first written to a journal next to the file, together with the resulting offsets.
// Recovery completes an interrupted append and never truncates the file, so it cannot remove data
// that a reader has seen or another program has written.
//
// The journal's offsets can be ahead of the consumer group's. The sink stores a random token in
// both the journal and the group's offset metadata, and uses the journal's offsets only while the
// tokens match. Resetting the group's offsets clears the token, and a task on another machine
// replaces it.
//
// The journal and the metadata also describe the file after the last append. Comparing the three
// reveals which of them was restored or replaced; see sink_resume.go. sink_restore.go follows a
// restored topic.

// bufferBytes is the size at which buffered lines are appended without waiting for Flush.
const bufferBytes = 4 << 20

type fileSink struct {
	task       *connect.Task
	worker     extension.WorkerEvidence // may be nil
	path       string
	journal    journal
	last       entry // the last completed append
	partitions map[connect.TopicPartition]*partition
	buffer     []byte
}

type partition struct {
	receipt
	next       int64  // the offset after the last buffered record
	timestamp  int64  // of that record; see progress
	metadata   string // the last receipt that was committed
	witness    string // the one that Resume has found
	registered bool   // the group's offset metadata has the token and the first offset
}

// openFileSink returns a sink that appends to the file at path.
func openFileSink(task *connect.Task, path string) (connect.Sink, error) {
	s := &fileSink{task: task, path: path, partitions: map[connect.TopicPartition]*partition{}}
	file, err := s.openFile()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if s.journal, err = openJournal(task.Access, path); err != nil {
		return nil, err
	}
	return s, nil
}

// openFile opens the output file. Each append reopens it, so that it can be rotated.
func (s *fileSink) openFile() (*os.File, error) {
	file, err := s.task.Access.OpenFile(s.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf("%w; create its directory", err)
	}
	return file, err
}

// Write implements connect.Sink.
func (s *fileSink) Write(ctx context.Context, records []connect.SinkRecord) (err error) {
	for i := range records {
		origin := &records[i].Origin
		p := s.partitions[origin.TopicPartition]
		if !p.registered {
			p.first = origin.Offset
			p.metadata = p.encode()
			if err := s.task.Commit([]connect.SinkOffset{
				{TopicPartition: origin.TopicPartition, Offset: origin.Offset, Metadata: p.metadata},
			}); err != nil {
				return err
			}
			p.registered = true
		}
		if s.buffer, err = logfile.AppendLine(s.buffer, s.task, &records[i]); err != nil {
			return err
		}
		p.next, p.timestamp = origin.Offset+1, origin.Time.UnixMilli()
		if len(s.buffer) >= bufferBytes {
			if err := s.Flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// Flush implements connect.Sink.
func (s *fileSink) Flush(ctx context.Context) error {
	if len(s.buffer) == 0 {
		// An idle sink notices a restore, but does not create the file during a rotation.
		info, err := s.task.Access.Stat(s.path)
		if err != nil || info.Size() == 0 || info.Size() >= s.last.File.End.Position {
			return nil
		}
	}
	file, err := s.openFile()
	if err != nil {
		return err
	}
	defer file.Close() // after Sync
	if err := s.checkUnchanged(ctx, file); err != nil || len(s.buffer) == 0 {
		return err
	}
	e := s.last
	e.Offsets, e.text, s.buffer = s.offsets(), s.buffer, s.buffer[:0]
	if err := s.append(ctx, file, e); err != nil {
		return err
	}
	for _, p := range s.partitions {
		if p.written != p.next {
			p.written, p.file = p.next, s.last.File
		}
	}
	return nil
}

// checkUnchanged verifies the file before an append, and takes over a replaced journal.
func (s *fileSink) checkUnchanged(ctx context.Context, file *os.File) error {
	if ok, err := s.follow(ctx, file); err != nil {
		return err
	} else if !ok { // Resume decides whether that can be repaired
		return fmt.Errorf("%s was replaced while the sink was running", s.path)
	}
	if s.journal.isAt(s.task.Access, s.path) {
		return nil
	}
	replacement, err := openJournal(s.task.Access, s.path)
	if err != nil {
		return err
	}
	old := s.journal
	s.journal = replacement
	return errors.Join(old.file.Close(), s.journal.finish(s.last))
}

// offsets returns the journal's next offsets. It keeps those of partitions that are not assigned.
func (s *fileSink) offsets() []progress {
	offsets := slices.DeleteFunc(slices.Clone(s.last.Offsets), func(p progress) bool {
		return s.partitions[p.partition()] != nil
	})
	for name, p := range s.partitions {
		if p.registered {
			offsets = append(offsets, progress{Topic: name.Topic, Partition: name.Partition,
				Offset: p.next, Token: p.metadata, Timestamp: p.timestamp})
		}
	}
	s.addEvidence(offsets)
	return offsets
}

// append writes e to the journal and then to the end of file, starting on a new line.
func (s *fileSink) append(ctx context.Context, file *os.File, e entry) (err error) {
	if e.Position, err = file.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	if e.File, err = versionOf(ctx, file, e.Position, e.File.Sequence); err != nil {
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
	return s.complete(ctx, file, e, 0)
}

func (s *fileSink) complete(ctx context.Context, file *os.File, e entry, written int) error {
	if _, err := file.Write(e.text[written:]); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err == nil && e.Position == 0 {
		err = syncDirectory(s.task.Access, s.path)
	}
	if err == nil {
		e.File, err = versionOf(ctx, file, size, e.File.Sequence+1)
	}
	if err != nil {
		return err
	}
	s.last, s.last.text = e, nil
	return s.journal.finish(e)
}

// Checkpoint implements connect.Checkpointer.
func (s *fileSink) Checkpoint(
	_ context.Context, consumed []connect.SinkOffset, _ bool,
) ([]connect.SinkOffset, error) {
	offsets := slices.Clone(consumed)
	for i, o := range offsets {
		p := s.partitions[o.TopicPartition]
		p.metadata = p.encode()
		offsets[i].Metadata = p.metadata
	}
	return offsets, nil
}

// Close implements connect.Sink.
func (s *fileSink) Close() error { return s.journal.file.Close() }
