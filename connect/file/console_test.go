package file

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"odradek/connect"
)

func TestUncommittedInputIsReadAgain(t *testing.T) {
	input := newConsoleInput(iotest.HalfReader(strings.NewReader("1\n2\r\n3")))
	task := &connect.Task{Connector: "a", Logger: slog.New(slog.DiscardHandler),
		Offsets: []connect.SourceOffset{
			{Partition: consolePartition,
				Offset: map[string]any{"position": int64(2), "stream": "earlier"}}}}
	var output strings.Builder
	for _, commits := range []bool{false, true, false, true, true} {
		source, err := input.open(task, consoleOptions{BatchSize: 1, MaxLineBytes: 16})
		if err != nil {
			t.Fatal(err)
		}
		batch, err := source.Poll(t.Context())
		if err == nil {
			sink := newConsoleSink(task, &output)
			err = sink.Write(t.Context(), []connect.SinkRecord{{Record: batch.Records[0]}})
		}
		if err != nil || source.Close() != nil {
			t.Fatal(err)
		}
		if commits {
			task.Offsets = batch.Offsets
		}
	}
	if got := output.String(); got != "1\n1\n2\n2\n3\n" {
		t.Errorf("got %q", got)
	}
	if _, err := input.open(&connect.Task{Connector: "b"}, consoleOptions{}); err == nil {
		t.Error("a second connector shares the input")
	}
}

func TestEmptyInputIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		task := &connect.Task{Logger: slog.New(slog.NewTextHandler(&log, nil))}
		input := newConsoleInput(strings.NewReader(""))
		source, err := input.open(task, consoleOptions{BatchSize: 1, MaxLineBytes: 16})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if _, err := source.Poll(ctx); err == nil || strings.Count(log.String(), "is empty") != 1 {
			t.Errorf("got %v and the log %s", err, &log)
		}
	})
}
