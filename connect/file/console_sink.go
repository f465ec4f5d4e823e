package file

import (
	"context"
	"io"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

type consoleSink struct {
	task   *connect.Task
	stream io.Writer
}

// newConsoleSink returns a sink that writes each value to stream as a line.
func newConsoleSink(task *connect.Task, stream io.Writer) connect.Sink {
	return consoleSink{task, stream}
}

// Write implements connect.Sink.
func (s consoleSink) Write(_ context.Context, records []connect.SinkRecord) (err error) {
	var text []byte
	for i := range records {
		if text, err = logfile.AppendLine(text, s.task, &records[i]); err != nil {
			return err
		}
	}
	_, err = s.stream.Write(text)
	return err
}

// Flush implements connect.Sink.
func (consoleSink) Flush(context.Context) error { return nil }

// Close implements connect.Sink.
func (consoleSink) Close() error { return nil }
