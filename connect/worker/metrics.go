package worker

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
)

// delayMin is the shortest delay that is reported. A source confirms only at intervals that it has
// caught up, and an idle one must show no delay in between.
const delayMin = 10 * time.Second

var (
	taskStates = []control.State{control.Running, control.Paused, control.Failed, control.Unassigned}

	labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)
)

// Metrics is an http.Handler that serves the state of tasks in Prometheus's text format, and checks
// no credentials. Put it in the Config of one worker, or in those of runs of different connectors.
// The zero value is ready for use. A request never waits for the cluster or for a task.
type Metrics struct {
	mutex sync.Mutex
	// latest has an entry for each run, by its connector, and the entry "" for a worker.
	latest map[string]herder.Snapshot
}

// observe replaces an entry of latest. It does nothing if m is nil.
func (m *Metrics) observe(run string, s herder.Snapshot) {
	if m == nil {
		return
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.latest == nil {
		m.latest = map[string]herder.Snapshot{}
	}
	m.latest[run] = s
}

// observeRun shows the tasks of a run as unassigned until it has any, because it may wait long for
// the cluster.
func (m *Metrics) observeRun(p parsed, s herder.Snapshot) {
	if len(s.Tasks) == 0 {
		for i := range p.Tasks {
			s.Tasks = append(s.Tasks,
				herder.TaskSnapshot{Connector: p.Name, Index: i, State: control.Unassigned})
		}
	}
	m.observe(p.Name, s)
}

// endRun removes the series of a run, unless it has halted: the process may continue with others.
func (m *Metrics) endRun(connector string, result error) {
	if m == nil {
		return
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if !errors.As(result, new(*connect.HaltError)) {
		delete(m.latest, connector)
		return
	}
	tasks := slices.Clone(m.latest[connector].Tasks)
	for i := range tasks {
		tasks[i].State = control.Failed
		tasks[i].Halted = true
	}
	m.latest[connector] = herder.Snapshot{Tasks: tasks}
}

// ServeHTTP implements http.Handler.
func (m *Metrics) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	m.mutex.Lock()
	latest := maps.Clone(m.latest)
	m.mutex.Unlock()

	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	out := bufio.NewWriter(w)
	e := &exposition{out: out}
	for _, run := range slices.Sorted(maps.Keys(latest)) {
		for _, t := range latest[run].Tasks {
			if !t.Revoked { // its successor can have the same labels
				e.tasks = append(e.tasks, t)
			}
		}
	}
	if worker, exists := latest[""]; exists {
		e.family("worker_ready", "gauge", "1 if the worker is a member of its group. Runs omit it.")
		fmt.Fprintln(out, e.name, zeroOrOne(worker.Member))
	}
	e.writeTasks(time.Now())
	_ = out.Flush() // fails only if the client has disconnected
}

// exposition writes one metric after the other. docs/reference/metrics.md is generated from the
// calls of family and counter.
type exposition struct {
	out   io.Writer
	tasks []herder.TaskSnapshot
	name  string // of the current metric
}

func (e *exposition) writeTasks(now time.Time) {
	e.family("task_state", "gauge", "1 for the task's state, and 0 for the others.")
	for _, t := range e.tasks {
		for _, state := range taskStates {
			e.sampleWith(t, `,state="`+string(state)+`"`, zeroOrOne(t.State == state))
		}
	}
	e.family("task_halted", "gauge", "1 if the task or a part of it waits for an operator.")
	for _, t := range e.tasks {
		hasHaltedPart := slices.ContainsFunc(t.Parts, func(p control.Part) bool { return p.Halted })
		e.sample(t, zeroOrOne(t.Halted || hasHaltedPart))
	}
	e.counter("records", "Records committed.",
		func(t herder.TaskSnapshot) int64 { return t.Records })
	e.counter("rejected_records", "Records skipped or sent to the dead-letter topic.",
		func(t herder.TaskSnapshot) int64 { return t.Rejected })
	e.counter("losses", "Losses of data, such as a file that was deleted before it was read.",
		func(t herder.TaskSnapshot) int64 { return t.Losses })
	e.counter("failures", "Failures of the task or of a part.",
		func(t herder.TaskSnapshot) int64 { return int64(t.Failures) })
	e.counter("retries", "Errors that were retried while the task stayed `RUNNING`.",
		func(t herder.TaskSnapshot) int64 { return t.Retries })
	e.family("delay_seconds", "gauge", "How far a mirror may be behind its source; 0 below 10 s.")
	for _, t := range e.tasks {
		if t.CaughtUp.IsZero() {
			continue
		}
		delay := now.Sub(t.CaughtUp)
		if delay < delayMin {
			delay = 0
		}
		e.sample(t, int64(delay.Seconds()))
	}
}

func (e *exposition) counter(name, help string, value func(herder.TaskSnapshot) int64) {
	e.family(name+"_total", "counter", help)
	for _, t := range e.tasks {
		e.sample(t, value(t))
	}
}

func (e *exposition) family(name, kind, help string) {
	e.name = "odradek_connect_" + name
	fmt.Fprintf(e.out, "# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n", e.name, help, kind)
}

func (e *exposition) sample(t herder.TaskSnapshot, value int64) { e.sampleWith(t, "", value) }

func (e *exposition) sampleWith(t herder.TaskSnapshot, moreLabels string, value int64) {
	fmt.Fprintf(e.out, `%s{connector="%s",task="%d"%s} %d`+"\n",
		e.name, labelEscapes.Replace(t.Connector), t.Index, moreLabels, value)
}

func zeroOrOne(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}
