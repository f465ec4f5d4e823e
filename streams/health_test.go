package streams

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/engine"
)

func TestMonitor(t *testing.T) {
	now, down := time.Unix(1, 0), errors.New("down")
	m := newMonitor(Config{Threads: 2})
	m.now = func() time.Time { return now }
	enter := func(index int, phase State, warmingUp bool) func() {
		return func() {
			thread := &m.threads[index]
			thread.phase, thread.joined, thread.warmingUp = phase, true, warmingUp
			thread.stall = engine.Stall{At: now.Add(time.Hour), Reason: "blocked"}
		}
	}
	after := func(d time.Duration) func() { return func() { now = now.Add(d) } }
	coordinator := func(err error) func() { return func() { m.probed(0, now, nil, err) } }
	leader := func(topic string) func() {
		return func() { m.probed(0, now, map[gateway.TopicPartition]error{{Topic: topic}: down}, nil) }
	}
	const restoring = "starting: restoring the first tasks"
	for i, step := range []struct {
		do       func()
		state    State
		notReady string
	}{
		{coordinator(down), StateStarting, "starting: cannot reach the group coordinator: down"},
		{after(outageMax), StateStarting, "starting: cannot reach the group coordinator: down"},
		{coordinator(nil), StateStarting, "starting: waiting for topics, global tables or tasks"},
		{enter(0, StateRunning, true), StateStarting,
			"starting: waiting for topics, global tables or tasks"},
		{enter(1, StateRestoring, false), StateRestoring, restoring},
		{enter(1, StateRunning, false), StateRunning, restoring},
		{enter(0, StateRunning, false), StateRunning, ""},
		{enter(0, StateRebalancing, false), StateRebalancing, ""},
		{enter(0, StateRestoring, true), StateRestoring, ""},
		{enter(0, StateRunning, false), StateRunning, ""},
		{leader("a"), StateRunning, ""},
		{after(outageMax - 1), StateRunning, ""},
		{leader("b"), StateRunning, ""},
		{after(outageMax - 1), StateRunning, ""},
		{leader("b"), StateRunning, ""},
		{after(1), StateDisconnected, "disconnected: cannot reach the leader of b-0: down"},
		{after(time.Hour), StateDisconnected, "disconnected: cannot reach the leader of b-0: down"},
		{coordinator(nil), StateStalled, "stalled: blocked"},
		{enter(0, StateRunning, false), StateStalled, "stalled: blocked"},
		{enter(1, StateRunning, false), StateRunning, ""},
		{m.beginStop, StateRunning, "stopping"},
		{enter(1, StateStarting, false), StateRunning, "stopping"},
	} {
		step.do()
		if h := m.review(); h.state != step.state || h.notReady != step.notReady {
			t.Fatalf("step %d: got %+v, want %s and %q", i, h, step.state, step.notReady)
		}
	}
}

func TestBackendRemedyMatchesCause(t *testing.T) {
	app := &App{config: Config{StateDir: "dir"}}
	for cause, want := range map[error]string{
		syscall.ENOSPC:        "; check the free space in dir",
		fs.ErrPermission:      "; set Config.StateDir to a writable directory",
		errors.New("unknown"): "",
	} {
		err := changelog.DiskError(cause)
		if got := strings.TrimPrefix(fmt.Sprint(app.explain(err)), err.Error()); got != want {
			t.Errorf("%v: the remedy is %q, want %q", cause, got, want)
		}
	}
}
