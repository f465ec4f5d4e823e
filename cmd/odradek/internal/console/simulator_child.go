package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// The limits of one run. A typical one takes a few seconds and writes a few megabytes.
const (
	runTimeout     = 2 * time.Minute
	memoryBytesMax = 1 << 30
	outputBytesMax = 64 << 20
	stderrBytesMax = 4 << 10
)

var errCancelled = web.Errorf(http.StatusServiceUnavailable, "The simulation was cancelled.")

// simulatorChild runs simulations in child processes.
type simulatorChild struct {
	executable     string
	timeout        time.Duration
	outputBytesMax int64
}

// run returns the timeline of a run, whether its seed passes or fails. The process has exited by
// the time it returns.
func (c simulatorChild) run(ctx context.Context, s runSpec) (*timeline, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var stderr head
	page, err := c.execute(ctx, s, &stderr)
	switch {
	case int64(len(page)) > c.outputBytesMax:
		return nil, exceeded("output", units.ByteSize(c.outputBytesMax))
	case isTimeline(page):
		// Ignore err: the child exits with status 1 for a failing seed, but its timeline is valid.
		return newTimeline(s, page)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, exceeded("time", c.timeout)
	case ctx.Err() != nil:
		return nil, errCancelled
	case strings.Contains(string(stderr), "out of memory"),
		strings.Contains(string(stderr), "cannot allocate memory"):
		return nil, exceeded("memory", units.ByteSize(memoryBytesMax))
	}
	reason, _, _ := strings.Cut(strings.TrimSpace(string(stderr)), "\n")
	if err != nil {
		reason = cmp.Or(reason, err.Error())
	}
	return nil, web.Errorf(http.StatusInternalServerError, "The simulator wrote no timeline: %s",
		cmp.Or(reason, "its output is incomplete"))
}

func exceeded(what string, limit any) error {
	return web.Errorf(http.StatusUnprocessableEntity,
		"The simulation exceeded the console's %s limit of %v.", what, limit)
}

// execute returns what the child writes to its --html file, up to one byte over the limit. The
// file is a pipe, so nothing is left behind and the file system can be read-only.
func (c simulatorChild) execute(ctx context.Context, s runSpec, stderr io.Writer) ([]byte, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	command := exec.CommandContext(ctx, c.executable, s.arguments("/dev/fd/3")...)
	command.ExtraFiles, command.Stderr = []*os.File{writer}, stderr
	command.Env = []string{"GOMAXPROCS=1", fmt.Sprint("GOMEMLIMIT=", memoryBytesMax/2)}
	err = command.Start()
	_ = writer.Close() // the child has its own copy
	if err != nil {
		return nil, err
	}
	var page []byte
	if err = limitChild(command.Process.Pid); err == nil {
		page, err = io.ReadAll(io.LimitReader(reader, c.outputBytesMax+1))
	}
	if err != nil || int64(len(page)) > c.outputBytesMax {
		_ = command.Process.Kill() // fails only if it has exited
	}
	return page, cmp.Or(err, command.Wait())
}

// head keeps the first stderrBytesMax bytes written to it.
type head []byte

// Write implements io.Writer.
func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), stderrBytesMax-len(*h))]...)
	return len(p), nil
}
