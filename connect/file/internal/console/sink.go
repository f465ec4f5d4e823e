package console

import (
	"context"
	"io"

	"odradek/connect"
	"odradek/connect/file/internal/lines"
)

type sink struct {
	task   *connect.Task
	stream io.Writer
}

// NewSink returns a sink that writes each value to stream as a line.
func NewSink(task *connect.Task, stream io.Writer) connect.Sink { return sink{task, stream} }

// Write implements connect.Sink.
func (s sink) Write(_ context.Context, records []connect.SinkRecord) (err error) {
	var text []byte
	for i := range records {
		if text, err = lines.Append(text, s.task, &records[i]); err != nil {
			return err
		}
	}
	_, err = s.stream.Write(text)
	return err
}

// Flush implements connect.Sink.
func (sink) Flush(context.Context) error { return nil }

// Close implements connect.Sink.
func (sink) Close() error { return nil }
