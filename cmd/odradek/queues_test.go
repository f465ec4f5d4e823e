package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// A worker runs two jobs at a time, and one job blocks until the test writes to a FIFO. The worker
// must finish the other jobs meanwhile. After an interrupt, it must wait for the blocked job and
// accept it.
func TestSlowJobBlocksOnlyItsSlot(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	gate := filepath.Join(t.TempDir(), "gate")
	if err := syscall.Mkfifo(gate, 0o600); err != nil {
		t.Fatal(err)
	}
	expect := func(line, want string) {
		t.Helper()
		if got := b.runLine(t, line); !strings.Contains(got, want) {
			t.Fatalf("%s: got %s, want %s", line, got, want)
		}
	}
	expect("odradek queues create mail --topic jobs", "is ready")
	expect(`printf 'slow\na\nb\nc\n' | odradek produce jobs`, "4 records")

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	w := &testBroker{log: newWatchedBuffer(), status: make(chan int, 1)}
	c := &cli.Console{Out: w.log, Err: w.log, Now: time.Now,
		Getenv: func(string) string { return "" }}
	go func() { // exits on interrupt
		w.status <- run(ctx, []string{"queues", "work", "mail", "-b", b.address, "--json",
			"--concurrency", "2", "--", "sh", "-c", `[ "$(cat)" != slow ] || cat "$0"`, gate}, c)
	}()
	w.awaitLog(t, `("accept".*"offset":3,)`)
	expect("odradek queues describe mail --json", `"workers":1,"backlog":1,"inFlight":1,`)
	expect("odradek queues delete mail", "it has 1 worker")

	interrupt()
	w.awaitLog(t, `(waiting for 1 running job)`)
	if err := os.WriteFile(gate, nil, 0); err != nil {
		t.Fatal(err)
	}
	if status := <-w.status; status != cli.ExitOK {
		t.Errorf("status %d: %s", status, w.log)
	}
	expect("odradek queues describe mail --json", `"workers":0,"backlog":0,"inFlight":0,`)
}

// When the dead-letter topic has been deleted, `queues work --until-empty` reports why it is
// waiting and suggests a repair command. It exits once that command has been run.
func TestWorkExplainsStalledDeadLetters(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	for _, line := range []string{
		"odradek queues create mail --topic jobs --dead-letters dlq.jobs",
		`printf 'a\n' | odradek produce jobs`,
		"odradek topics delete dlq.jobs",
	} {
		if out := b.runLine(t, line); strings.Contains(out, "exit status") {
			t.Fatalf("%s: %s", line, out)
		}
	}
	w := &testBroker{log: newWatchedBuffer(), status: make(chan int, 1)}
	c := &cli.Console{Out: w.log, Err: w.log, Now: time.Now,
		Getenv: func(string) string { return "" }}
	go func() { // exits when the queue is empty
		w.status <- run(t.Context(), []string{"queues", "work", "mail", "-b", b.address,
			"--until-empty", "--reject-status", "1", "--", "false"}, c)
	}()
	b.runLine(t, w.awaitLog(t, "topic dlq.jobs does not exist\nhint: repair it with `(.*)`"))
	status := <-w.status
	if status != cli.ExitOK || strings.Count(w.log.String(), "waiting for dead letters") != 1 {
		t.Errorf("status %d: %s", status, w.log)
	}
}

func TestBenchQueue(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, "--group.share.min.heartbeat.interval.ms", "1000",
		"--group.share.heartbeat.interval.ms", "1000")
	defer b.stop(t)
	out := b.runLine(t, "odradek bench queue --workers 1 --backlog 1000 --time 100ms --json")
	var steady, drain struct{ Backlog, P99Us, DeliveryP99Us int64 }
	rows := json.NewDecoder(strings.NewReader(out))
	if rows.Decode(&steady) != nil || rows.Decode(&drain) != nil || drain.Backlog != 1000 ||
		steady.DeliveryP99Us <= 0 || steady.P99Us < steady.DeliveryP99Us {
		t.Error(out)
	}
	if out := b.runLine(t, "odradek queues list") + b.runLine(t, "odradek topics list"); out != "" {
		t.Errorf("left behind: %s", out)
	}
}
