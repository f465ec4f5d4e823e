package streams

import (
	"fmt"
	"io"
	"net/http"
)

// MetricsHandler serves [App.Metrics] in Prometheus' text format. Names start with
// odradek_streams_, and every series has the label application.
func (a *App) MetricsHandler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		(&exposition{out: w, application: a.graph.Application}).write(a.Metrics())
	})
}

type exposition struct {
	out         io.Writer
	application string
	name        string // name of the current metric family
}

func (e *exposition) write(m Metrics) {
	e.counter("processed_records", "Input records processed.", m.Processed)
	e.counter("produced_records", "Records written, except to changelogs.", m.Produced)
	e.counter("skipped_records", "Failures skipped.", m.Skipped)
	e.counter("dead_lettered_records", "Failures written to the dead-letter topic.", m.DeadLettered)
	e.counter("late_records",
		"Records whose window had closed, or that predate a table's history.", m.Late)
	e.counter("dropped_records", "Records dropped because of a null key or value.", m.Dropped)
	e.counter("expired_records", "Store writes that had already outlived their TTL.", m.Expired)
	e.counter("ahead_records", "Records too far in the future to advance stream time.", m.Ahead)
	e.counter("retries", "Repetitions after transient errors.", m.Retries)
	e.counter("restored_records", "Changelog and global table records applied.", m.Restored)
	e.counter("commits", "Successful commits.", m.Commits)
	e.counter("commit_seconds", "Time spent in successful commits.", m.CommitTime.Seconds())
	e.counter("failed_commits", "Failed commits.", m.FailedCommits)
	e.counter("rebalances", "Assignments received.", m.Rebalances)

	e.family("state", "gauge", "1 for the current state of the instance.")
	e.sample(fmt.Sprintf(",state=%q", m.State), 1)
	ready := 0
	if m.NotReadyReason == "" {
		ready = 1
	}
	e.family("ready", "gauge", "1 if the instance is ready, and otherwise 0.")
	e.sample("", ready)
	e.family("unreachable_seconds", "gauge", "How long a needed broker has been unreachable.")
	e.sample("", m.Unreachable.Seconds())
	e.family("unassigned_tasks", "gauge", "Tasks of the application that no instance can run.")
	e.sample("", m.UnassignedTasks)
	e.family("global_lag", "gauge", "Offsets that global tables have yet to apply.")
	e.sample("", m.GlobalLag)
	e.family("task_lag", "gauge", "Input offsets to process, or changelog offsets to restore.")
	for _, t := range m.Tasks {
		e.sample(t.labels(), t.Lag)
	}
	e.family("task_waiting", "gauge", "1 if the task waits for earlier records from upstream.")
	for _, t := range m.Tasks {
		waiting := 0
		if t.WaitingFor != "" {
			waiting = 1
		}
		e.sample(t.labels(), waiting)
	}
	e.family("task_stream_time_seconds", "gauge", "Stream time, since the Unix epoch.")
	for _, t := range m.Tasks {
		if !t.StreamTime.IsZero() {
			e.sample(t.labels(), float64(t.StreamTime.UnixMilli())/1000)
		}
	}
}

func (t TaskMetrics) labels() string {
	return fmt.Sprintf(`,task="%d_%d",state=%q`, t.Subtopology, t.Partition, t.State)
}

func (e *exposition) counter(name, help string, value any) {
	e.family(name+"_total", "counter", help)
	e.sample("", value)
}

func (e *exposition) family(name, kind, help string) {
	e.name = "odradek_streams_" + name
	fmt.Fprintf(e.out, "# HELP %s %s\n# TYPE %s %s\n", e.name, help, e.name, kind)
}

func (e *exposition) sample(labels string, value any) {
	fmt.Fprintf(e.out, "%s{application=%q%s} %v\n", e.name, e.application, labels, value)
}
