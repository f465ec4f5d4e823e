package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// groupConsumer runs `odradek consume --group` in the test process.
type groupConsumer struct {
	stderr *watchedBuffer
	cancel context.CancelFunc
	status chan int
}

// startGroupConsumer starts a consumer that writes records to out.
func startGroupConsumer(
	t *testing.T, b *testBroker, out *watchedBuffer, args ...string,
) *groupConsumer {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	f := &groupConsumer{stderr: newWatchedBuffer(), cancel: cancel, status: make(chan int, 1)}
	c := &cli.Console{In: strings.NewReader(""), Out: out, Err: f.stderr,
		Getenv: func(string) string { return "" }, Now: time.Now}
	args = append([]string{"consume", "--follow", "--bootstrap", b.address}, args...)
	go func() { // exits on cancel
		f.status <- run(ctx, args, c)
		_, _ = out.Write(nil) // wakes awaitLines
	}()
	return f
}

// awaitLines waits for the given number of lines, and fails if a consumer exits first.
func (w *watchedBuffer) awaitLines(t *testing.T, lines int, consumers ...*groupConsumer) {
	t.Helper()
	for strings.Count(w.String(), "\n") < lines {
		select {
		case <-w.changed:
		case <-t.Context().Done():
			return
		}
		for _, f := range consumers {
			select {
			case status := <-f.status:
				t.Fatalf("consume exited with status %d: %s", status, f.stderr.String())
			default:
			}
		}
	}
}

// stop interrupts the consumer.
func (c *groupConsumer) stop(t *testing.T) {
	t.Helper()
	c.cancel()
	if status := <-c.status; status != cli.ExitOK {
		t.Errorf("consume exited with status %d: %s", status, c.stderr.String())
	}
}

// mustRun runs a command that must succeed and returns its output.
func (b *testBroker) mustRun(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	out, output, status := runCommandAt(b.address, false, stdin, args...)
	if status != cli.ExitOK {
		t.Fatalf("%s: status %d: %s", strings.Join(args, " "), status, output)
	}
	return out
}

// Two members share a topic. One is interrupted while records arrive, commits and leaves. The other
// resumes from those committed offsets, and each record is consumed exactly once.
func TestGroupSharesATopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, protocol := range []string{"classic", "consumer"} {
		t.Run(protocol, func(t *testing.T) { shareATopic(t, protocol) })
	}
}

func shareATopic(t *testing.T, protocol string) {
	t.Parallel()
	b := startTestBroker(t, "--group.consumer.min.heartbeat.interval.ms", "100",
		"--group.consumer.heartbeat.interval.ms", "100")
	b.mustRun(t, "", "topics", "create", "work", "--partitions", "4")
	produce := func(from, to int) {
		var lines strings.Builder
		for i := from; i < to; i++ {
			fmt.Fprintf(&lines, "%d\n", i)
		}
		for p := range 4 {
			part := linesModulo(lines.String(), p)
			b.mustRun(t, part, "produce", "work", "-p", fmt.Sprint(p), "-q")
		}
	}
	read := newWatchedBuffer()
	one := startGroupConsumer(t, b, read, "work", "--group", "g", "--protocol", protocol)
	produce(0, 400)
	read.awaitLines(t, 400, one)
	two := startGroupConsumer(t, b, read, "work", "--group", "g", "--protocol", protocol)
	b.awaitAssignments(t, 2, 2)
	produce(400, 800)
	read.awaitLines(t, 800, one, two)
	out, output, status := runCommandAt(b.address, false, "", "groups", "reset-offsets", "g",
		"--all-topics", "--to", "earliest", "--execute")
	if status != cli.ExitFailed || !strings.Contains(output, "stop the members first") {
		t.Errorf("an active group was reset: status %d: %s%s", status, out, output)
	}
	_, output, status = runCommandAt(b.address, false, "", "groups", "delete", "g")
	if status != cli.ExitFailed || !strings.Contains(output, "NON_EMPTY_GROUP") {
		t.Errorf("an active group was deleted: status %d: %s", status, output)
	}
	one.stop(t)
	produce(800, 1200)
	read.awaitLines(t, 1200, two)
	b.awaitAssignments(t, 4)
	two.stop(t)
	times := map[string]int{}
	for _, line := range strings.Fields(read.String()) {
		times[line]++
	}
	for i := range 1200 {
		if n := times[fmt.Sprint(i)]; n != 1 {
			t.Errorf("record %d was read %d times", i, n)
		}
	}
	state := b.mustRun(t, "", "groups", "describe", "g", "--state")
	if fields := strings.Split(strings.TrimSpace(state), "\t"); fields[2] != "Empty" ||
		fields[len(fields)-1] != "0" {
		t.Errorf("final group state: %s", state)
	}
	b.stop(t)
}

// linesModulo returns the lines whose number is p modulo 4.
func linesModulo(text string, p int) string {
	var out strings.Builder
	for i, line := range strings.SplitAfter(text, "\n") {
		if i%4 == p {
			out.WriteString(line)
		}
	}
	return out.String()
}

// awaitAssignments polls until the members of group g have the given partition counts.
func (b *testBroker) awaitAssignments(t *testing.T, want ...int) {
	t.Helper()
	suite.Eventually(t, suite.WaitTimeout, func() error {
		var got []int
		rows := b.mustRun(t, "", "groups", "describe", "g", "--members")
		for _, row := range strings.Split(strings.TrimSpace(rows), "\n") {
			if fields := strings.Split(row, "\t"); len(fields) > 7 {
				n, _ := strconv.Atoi(fields[7])
				got = append(got, n)
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("the members have %v partitions, want %v\n%s", got, want, rows)
		}
		return nil
	})
}

// A waiting consumer misses no records when its broker restarts.
func TestGroupSurvivesBrokerRestart(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustRun(t, "", "topics", "create", "work", "--partitions", "2")
	read := newWatchedBuffer()
	f := startGroupConsumer(t, b, read, "work", "--group", "g")
	b.mustRun(t, "a\nb\n", "produce", "work", "-q")
	read.awaitLines(t, 2, f)
	b.stop(t)
	restarted := restartTestBroker(t, b)
	restarted.mustRun(t, "c\nd\n", "produce", "work", "-q")
	read.awaitLines(t, 4, f)
	f.stop(t)
	if got := strings.Join(strings.Fields(read.String()), ""); got != "abcd" {
		t.Errorf("got %q, want abcd", got)
	}
	state := restarted.mustRun(t, "", "groups", "describe", "g", "--state")
	if !strings.Contains(state, "\tEmpty\t") || !strings.HasSuffix(state, "\t0\n") {
		t.Errorf("final group state: %s", state)
	}
	restarted.stop(t)
}

// Describing a group whose protocol is disabled explains how to enable the protocol.
func TestGroupWithDisabledProtocol(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	b.mustRun(t, "", "topics", "create", "orders")
	b.mustRun(t, "1\n", "produce", "orders")
	b.mustRun(t, "", "consume", "orders", "--group", "g", "--protocol", "consumer", "--max", "1")
	b.stop(t)
	b = startTestBrokerAt(t, b.dir, b.address, "--group.coordinator.rebalance.protocols", "classic")
	defer b.stop(t)
	_, output, status := runCommandAt(b.address, false, "", "groups", "describe", "g")
	if status == cli.ExitOK || !strings.Contains(output, "g uses the consumer protocol") ||
		!strings.Contains(output, "add consumer to group.coordinator.rebalance.protocols") {
		t.Errorf("status %d: %s", status, output)
	}
}
