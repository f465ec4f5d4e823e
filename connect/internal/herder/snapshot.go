package herder

import (
	"time"

	"odradek/connect/internal/control"
)

// Snapshot is the state of a worker.
type Snapshot struct {
	Member bool // the worker has joined the group and can reach the coordinator
	Tasks  []TaskSnapshot
	// The totals include tasks that the worker no longer has.
	Records, Rejected, Losses int64
	Failures                  int
}

// TaskSnapshot is the published status of a task, and what only its worker knows.
type TaskSnapshot struct {
	control.Task
	Connector string
	Index     int
	// Revoked is set while a task that the worker no longer has is stopping.
	Revoked bool
	Retries int64
	// CaughtUp is the latest argument of ReportCaughtUp in any run, but at least the time of the
	// first call. It is zero before that call.
	CaughtUp time.Time
}

// CountRetry counts an error that is retried without failing the task.
func (t *Task) CountRetry() { t.locked(func() { t.report.retries++ }) }

// ReportCaughtUp implements connect.Task.OnCaughtUp.
func (t *Task) ReportCaughtUp(at time.Time) { t.locked(func() { t.report.caughtUp = &at }) }

// measure adds the unpublished values of a report.
func (o *ownedTask) measure(r report, now time.Time) {
	o.retries += r.retries
	if r.caughtUp == nil {
		return
	}
	if o.caughtUp.IsZero() {
		o.caughtUp = now
	}
	if r.caughtUp.After(o.caughtUp) {
		o.caughtUp = *r.caughtUp
	}
}

func (h *Herder) observe() {
	if h.config.Observe == nil {
		return
	}
	s := h.totals
	s.Tasks = nil
	s.Member = len(h.group.members) > 0 && !h.group.isolated
	for key, o := range h.owned.Entries() {
		s.Tasks = append(s.Tasks, TaskSnapshot{Task: o.status.Task, Connector: key.Connector,
			Index: key.Task, Revoked: o.revoked, Retries: o.retries, CaughtUp: o.caughtUp})
	}
	h.config.Observe(s)
}
