package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// However the pipeline ends, the group resumes at the first record that was not wholly read.
func TestConsumeCommitsWhatThePipeReaderTook(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	const lineBytes, lines = 1000, 300
	var all strings.Builder
	for i := range lines {
		fmt.Fprintf(&all, "%0*d\n", lineBytes-1, i)
	}
	b.mustRun(t, "", "topics", "create", "orders", "--partitions", "1")
	b.mustRun(t, all.String(), "produce", "orders")
	for group, c := range map[string]struct {
		flag  string
		bytes int
	}{
		"closed":      {"--until-end", 130*lineBytes - 1},
		"interrupted": {"--follow", 5 * lineBytes},
		"limited":     {"--max=8", 7 * lineBytes},
		"complete":    {"--until-end", lines * lineBytes},
	} {
		reader, writer, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		args := []string{"consume", "orders", "--group", group}
		ctx, interrupt := context.WithCancel(t.Context())
		status := make(chan int, 1)
		go func() {
			defer writer.Close()
			status <- run(ctx, append(args, c.flag, "-b", b.address), &cli.Console{Out: writer,
				Err: t.Output(), Getenv: func(string) string { return "" }, Now: time.Now})
		}()
		if _, err := io.ReadFull(reader, make([]byte, c.bytes)); err != nil {
			t.Errorf("%s: %v", group, err)
		}
		if group == "interrupted" {
			interrupt()
		}
		reader.Close()
		if got := <-status; got != 0 {
			t.Errorf("%s: exit status %d", group, got)
		}
		interrupt()
		want := all.String()[c.bytes/lineBytes*lineBytes:]
		if got := b.mustRun(t, "", args...); got != want {
			t.Errorf("%s: %d records remain, want %d", group, len(got)/lineBytes, len(want)/lineBytes)
		}
	}
}
