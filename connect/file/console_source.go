package file

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

// The console source and sink copy lines from standard input and to standard output, as Kafka's
// file connectors do without a file. A stream cannot be read twice or taken back, so a crash of the
// process can lose input and repeat output.

const consoleReadBytes = 256 << 10

var consolePartition = map[string]any{"filename": "/dev/stdin"}

// consoleOptions are the settings of a source.
type consoleOptions struct {
	Topic                   string
	BatchSize, MaxLineBytes int
	Encoding                logfile.Encoding
}

// consoleInput keeps the uncommitted part of a stream for the successive sources of one connector.
type consoleInput struct {
	stream io.Reader

	inUse     sync.Mutex // held by the open source; guards the fields below
	connector string
	id        string // distinguishes the offsets from those of an earlier process
	text      []byte
	start     int64 // the position of text in the stream
	encoding  logfile.Encoding
	err       error      // ended the stream
	reading   chan chunk // non-nil while a goroutine reads; it ends when that read returns
}

type chunk struct {
	text []byte
	err  error
}

// newConsoleInput returns an input that does not touch stream until it is polled.
func newConsoleInput(stream io.Reader) *consoleInput { return &consoleInput{stream: stream} }

type consoleSource struct {
	*consoleInput
	consoleOptions
	logger   *slog.Logger
	position int64
}

// open returns a source that continues after the committed lines.
func (in *consoleInput) open(task *connect.Task, options consoleOptions) (connect.Source, error) {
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
	in.discardBefore(task.Offset(consolePartition))
	return &consoleSource{in, options, task.Logger, in.start}, nil
}

func (in *consoleInput) discardBefore(offset map[string]any) {
	position, _ := offset["position"].(int64)
	if n := position - in.start; offset["stream"] == in.id && n > 0 && n <= int64(len(in.text)) {
		in.text, in.start = in.text[n:], position
	}
}

// Poll implements connect.Source.
func (s *consoleSource) Poll(ctx context.Context) (batch connect.Batch, err error) {
	for first := s.position; len(batch.Records) < s.BatchSize && s.position-first < consoleReadBytes; {
		if s.position == 0 {
			s.encoding = logfile.DetectEncoding(s.text, s.Encoding)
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
		{Partition: consolePartition, Offset: map[string]any{"position": s.position, "stream": s.id}}}
	return batch, nil
}

// fill waits for more text. After the end of the stream, it waits for ctx.
func (in *consoleInput) fill(ctx context.Context) error {
	if in.err != nil && in.err != io.EOF {
		return fmt.Errorf("read standard input: %w", in.err)
	}
	if in.reading == nil && in.err == nil {
		in.reading = make(chan chunk, 1)
		go func(result chan<- chunk) {
			buffer := make([]byte, consoleReadBytes)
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
func (s *consoleSource) Committed(_ context.Context, commit connect.Commit) error {
	for _, o := range commit.Offsets {
		s.discardBefore(o.Offset)
	}
	return nil
}

// Close implements connect.Source.
func (s *consoleSource) Close() error {
	s.inUse.Unlock()
	return nil
}
