package console

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"odradek/connect"
	"odradek/connect/file/internal/lines"
)

const readBytes = 256 << 10

var partition = map[string]any{"filename": "/dev/stdin"}

// Options are the settings of a source.
type Options struct {
	Topic                   string
	BatchSize, MaxLineBytes int
	Encoding                lines.Encoding
}

// Input keeps the uncommitted part of a stream for the successive sources of one connector.
type Input struct {
	stream io.Reader

	inUse     sync.Mutex // held by the open source; guards the fields below
	connector string
	id        string // distinguishes the offsets from those of an earlier process
	text      []byte
	start     int64 // the position of text in the stream
	encoding  lines.Encoding
	err       error      // ended the stream
	reading   chan chunk // non-nil while a goroutine reads; it ends when that read returns
}

type chunk struct {
	text []byte
	err  error
}

// NewInput returns an Input that does not touch stream until it is polled.
func NewInput(stream io.Reader) *Input { return &Input{stream: stream} }

type source struct {
	*Input
	Options
	logger   *slog.Logger
	position int64
}

// Open returns a source that continues after the committed lines.
func (in *Input) Open(task *connect.Task, options Options) (connect.Source, error) {
	taken := errors.New("another task reads standard input; set file to a path")
	if !in.inUse.TryLock() {
		return nil, taken
	}
	if in.id == "" {
		in.id, in.connector = rand.Text(), task.Connector
		task.Logger.Info("reading standard input; set file to read a file")
	} else if in.connector != task.Connector {
		in.inUse.Unlock()
		return nil, taken
	}
	in.discardBefore(task.Offset(partition))
	return &source{in, options, task.Logger, in.start}, nil
}

func (in *Input) discardBefore(offset map[string]any) {
	position, _ := offset["position"].(int64)
	if n := position - in.start; offset["stream"] == in.id && n > 0 && n <= int64(len(in.text)) {
		in.text, in.start = in.text[n:], position
	}
}

// Poll implements connect.Source.
func (s *source) Poll(ctx context.Context) (batch connect.Batch, err error) {
	for first := s.position; len(batch.Records) < s.BatchSize && s.position-first < readBytes; {
		if s.position == 0 {
			s.encoding = lines.Detect(s.text, s.Encoding)
		}
		line, size := s.encoding.Next(s.text[s.position-s.start:], s.MaxLineBytes, s.err == io.EOF)
		if size > 0 {
			record := connect.Record{Topic: s.Topic}
			line.Fill(&record)
			batch.Records, s.position = append(batch.Records, record), s.position+int64(size)
		} else if len(batch.Records) > 0 {
			break
		} else if err := s.fill(ctx); err != nil {
			return batch, err
		} else if s.err == io.EOF && s.start == 0 && len(s.text) == 0 {
			s.logger.Warn("standard input is empty, or held the configuration; set file to a path")
		}
	}
	batch.Offsets = []connect.SourceOffset{
		{Partition: partition, Offset: map[string]any{"position": s.position, "stream": s.id}}}
	return batch, nil
}

// fill waits for more text. After the end of the stream, it waits for ctx.
func (in *Input) fill(ctx context.Context) error {
	if in.err != nil && in.err != io.EOF {
		return fmt.Errorf("read standard input: %w", in.err)
	}
	if in.reading == nil && in.err == nil {
		in.reading = make(chan chunk, 1)
		go func(result chan<- chunk) {
			buffer := make([]byte, readBytes)
			n, err := in.stream.Read(buffer)
			result <- chunk{buffer[:n], err}
		}(in.reading)
	}
	select {
	case c := <-in.reading:
		in.text, in.err, in.reading = append(in.text, c.text...), c.err, nil
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Committed implements connect.CommitObserver.
func (s *source) Committed(_ context.Context, commit connect.Commit) error {
	for _, o := range commit.Offsets {
		s.discardBefore(o.Offset)
	}
	return nil
}

// Close implements connect.Source.
func (s *source) Close() error {
	s.inUse.Unlock()
	return nil
}
