package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// shell starts a script whose stdin stays open, so that `read` blocks.
func shell(t *testing.T, script string, o Options) *Process {
	command := exec.Command("sh", "-c", script)
	_, err := command.StdinPipe()
	expect(t, err, "<nil>")
	p, err := Start(command, o)
	expect(t, err, "<nil>")
	t.Cleanup(p.Kill)
	return p
}

// awaitReady waits until the process has printed "ready".
func awaitReady(ctx context.Context, p *Process, timeout time.Duration) error {
	return p.Await(ctx, time.Millisecond, timeout, func(context.Context) error {
		if !strings.HasSuffix(p.Log(), "ready") {
			return errors.New("not ready")
		}
		return nil
	})
}

func expect(t *testing.T, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Fatalf("got %q, want %q", fmt.Sprint(got), want)
	}
}

func TestStop(t *testing.T) {
	const log = "; its log ends with: ready"
	for _, c := range []struct {
		trap    string
		timeout time.Duration
		want    string
	}{
		{"exit 0", time.Minute, "<nil>"},
		{"exit 3", time.Minute, "sh did not shut down cleanly (exit status 3)" + log},
		{"", time.Millisecond, "sh did not stop within 1ms" + log},
	} {
		p := shell(t, "trap '"+c.trap+"' TERM; echo ready; while :; do :; done", Options{})
		expect(t, awaitReady(t.Context(), p, time.Minute), "<nil>")
		expect(t, p.Err(), "<nil>")
		expect(t, p.Stop(syscall.SIGTERM, c.timeout), c.want)
		expect(t, errors.Is(p.Stop(syscall.SIGTERM, c.timeout), ErrExited), "true")
	}
}

func TestFailedStartup(t *testing.T) {
	p := shell(t, "echo no disk >&2; exit 2", Options{Name: "the server"})
	expect(t, awaitReady(t.Context(), p, time.Minute),
		"the server exited during startup (exit status 2); its log ends with: no disk")
	expect(t, p.Err(), "the server exited unexpectedly (exit status 2); its log ends with: no disk")

	p = shell(t, "read line", Options{})
	expect(t, awaitReady(t.Context(), p, time.Millisecond),
		"sh did not respond within 1ms (not ready); its log ends with: ")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	expect(t, awaitReady(ctx, p, time.Minute), "context canceled")
	p.Kill()
	expect(t, p.State(), "signal: killed")

	_, err := Start(exec.Command(filepath.Join(t.TempDir(), "missing")), Options{})
	expect(t, errors.Is(err, os.ErrNotExist), "true")
}

func TestLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	<-shell(t, "echo first", Options{LogPath: path}).Exited()
	<-shell(t, "echo second >&2", Options{LogPath: path}).Exited()
	expect(t, Tail(path), "first\nsecond")
	for _, o := range []Options{{}, {LogPath: path}} {
		p := shell(t, "printf %09999d 7", o)
		<-p.Exited()
		expect(t, p.Log(), strings.Repeat("0", tailBytes-1)+"7")
	}
}

func TestChildDiesWithParent(t *testing.T) {
	const variable = "ODRADEK_TEST_PARENT"
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has a parent-death signal")
	}
	if os.Getenv(variable) != "" {
		child := exec.Command("sh", "-c", "kill -KILL $PPID; read line; echo orphan")
		child.Stdin, child.Stdout = os.Stdin, os.Stdout
		p, err := Start(child, Options{})
		expect(t, err, "<nil>")
		<-p.Exited()
	}
	stdin, held, err := os.Pipe()
	expect(t, err, "<nil>")
	defer stdin.Close()
	defer held.Close()
	defer time.AfterFunc(time.Minute, func() { io.WriteString(held, "\n") }).Stop()
	parent := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env, parent.Stdin = append(os.Environ(), variable+"=1"), stdin
	output, err := parent.Output() // returns once the child has closed the pipe, too
	expect(t, fmt.Sprintf("%q %v", output, err), `"" signal: killed`)
}
