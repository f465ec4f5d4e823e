package process

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

// worker prints its process ID, and waits.
const worker = `sh -c 'echo $$; exec sleep 600'`

// TestMain lets the test binary act as a parent that pauses its child when stdin ends.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] != "parent" {
		os.Exit(m.Run())
	}
	c := suite.Must(StartChild(exec.Command("sh", "-c", worker+"; true"), os.Stdout))
	suite.Must(io.ReadAll(os.Stdin))
	c.Pause(true)
	<-c.Done()
}

func pipe(t *testing.T) (reader, writer *os.File) {
	reader, writer, err := os.Pipe()
	suite.NoError(t, err)
	t.Cleanup(func() { reader.Close() })
	t.Cleanup(func() { writer.Close() })
	return reader, writer
}

// start returns a child, and the process ID that it prints.
func start(t *testing.T, script string) (c *Child, pid int) {
	reader, writer := pipe(t)
	c = suite.Must(StartChild(exec.Command("sh", "-c", script), writer))
	t.Cleanup(c.Kill)
	suite.Must(fmt.Fscan(reader, &pid))
	return c, pid
}

// state returns the letter of a process in ps, or X if it does not exist.
func state(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, rest, _ := strings.Cut(string(stat), ") ")
	return (rest + "X")[:1]
}

func awaitState(t *testing.T, pid int, letters string) {
	t.Helper()
	suite.Await(t, time.Minute, letters, func() bool { return strings.Contains(letters, state(pid)) })
}

func TestSignalsPassWrappers(t *testing.T) {
	for _, wrapper := range []string{"", "timeout 600 "} {
		c, pid := start(t, wrapper+worker+"; true")
		c.Pause(true)
		awaitState(t, pid, "T")
		c.Pause(false)
		awaitState(t, pid, "S")
		c.Pause(true)
		c.Kill()
		<-c.Done()
		if got := state(pid); got != "X" {
			t.Errorf("%q: the worker is in state %s", wrapper, got)
		}
	}
}

func TestShutdownOutlastsTheWrapper(t *testing.T) {
	c, _ := start(t, `sh -c 'trap "sleep 0.1; echo flushed; exit" TERM; echo $$
		while :; do sleep 0.1; done'; true`)
	c.Terminate()
	if tail := c.Tail(); !strings.HasSuffix(tail, "flushed") {
		t.Errorf("output: %q", tail)
	}
}

func TestExitEndsBackgroundProcesses(t *testing.T) {
	c, pid := start(t, "sleep 600 & echo $!; seq 2000 >&2; exit 7")
	if tail := c.Tail(); !strings.HasPrefix(tail, "1971\n") || !strings.HasSuffix(tail, "\n2000") {
		t.Errorf("output: %q", tail)
	}
	if c.State().ExitCode() != 7 || state(pid) != "X" {
		t.Errorf("%v, and the background process is in state %s", c.State(), state(pid))
	}
}

func TestPausedDescendantsDieWithTheParent(t *testing.T) {
	command := exec.Command(os.Args[0], "parent")
	reader, writer := pipe(t)
	command.Stdout = writer
	stdin := suite.Must(command.StdinPipe())
	parent := suite.Must(Start(command, Options{}))
	defer parent.Kill()
	var pid int
	suite.Must(fmt.Fscan(reader, &pid))
	stdin.Close()
	awaitState(t, pid, "T")
	parent.Kill()
	awaitState(t, pid, "ZX")
}
