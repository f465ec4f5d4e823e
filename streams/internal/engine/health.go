package engine

import (
	"cmp"
	"slices"
	"time"

	"odradek/client/gateway"
)

const (
	// stallMax is how long an engine may make no progress before it counts as stalled. It exceeds the
	// time in which an outage is detected, so that an outage is reported as one.
	stallMax = 15 * time.Second
	// settleTime is how long an engine must have nothing to commit until its failed commits no longer
	// count. It bridges the moment between restarting the tasks and repeating their work.
	settleTime = time.Second
)

// Stall predicts when the engine counts as stalled, unless it publishes another View first. A
// reader compares At with its own clock, because a blocked engine cannot report anything.
type Stall struct {
	At     time.Time
	Reason string
}

// health tracks whether the engine makes progress.
type health struct {
	commits, failedCommits int64     // the totals in the previous View
	publishedAt            time.Time // the time of the previous View
	failingSince           time.Time // the first failure since the last commit, or zero
	busyAt                 time.Time // when the engine last had work to commit while failing
	assignedAt             time.Time // when a View last had an assignment
	retrying               []retrying
}

// retrying is a task that repeats a step after a transient error.
type retrying struct {
	task      TaskID
	processed int64
	since     time.Time
}

// predictStall updates the health, and returns the earliest stall for the next View.
func (e *Engine) predictStall(now time.Time, assigned bool) Stall {
	h := &e.health
	e.trackCommits(now)
	e.trackRetries(now)
	h.publishedAt = now
	if assigned || e.totals.Rebalances == 0 {
		h.assignedAt = now
	}
	stall := Stall{now.Add(stallMax), "a callback, the state backend or a request is blocked"}
	if !assigned {
		stall.At = stall.At.Add(e.config.SessionTimeout) // joining may block for this long
	}
	consider := func(since time.Time, reason string) {
		if at := since.Add(stallMax); !since.IsZero() && at.Before(stall.At) {
			stall = Stall{at, reason}
		}
	}
	consider(h.assignedAt.Add(e.config.ProcessingTimeout), "a rebalance does not complete")
	consider(h.failingSince, "commits keep failing")
	for _, r := range h.retrying {
		consider(r.since, "task "+r.task.String()+" keeps retrying after a transient error")
	}
	for _, t := range e.running {
		if t.waiting() { // a crashed upstream task resumes only after the session timeout
			consider(t.order.waitingSince.Add(e.config.SessionTimeout),
				"task "+t.id.String()+" is waiting for "+e.waitingFor(t))
		}
	}
	return stall
}

// trackCommits updates failingSince. A missing producer counts as a failure, because no commit is
// attempted without one.
func (e *Engine) trackCommits(now time.Time) {
	h := &e.health
	failed := e.totals.FailedCommits > h.failedCommits || e.txn.producer == nil
	if e.totals.Commits > h.commits || e.totals.Rebalances == 0 {
		h.failingSince = time.Time{}
	}
	h.commits, h.failedCommits = e.totals.Commits, e.totals.FailedCommits
	switch {
	case failed && h.failingSince.IsZero():
		// A commit may block before it fails, so count from the previous View.
		h.failingSince, h.busyAt = cmp.Or(h.publishedAt, now), now
	case h.failingSince.IsZero():
	case failed || e.txn.open() || slices.ContainsFunc(e.tasks, e.mayCommit):
		h.busyAt = now
	case now.Sub(h.busyAt) >= settleTime:
		h.failingSince = time.Time{}
	}
}

// trackRetries updates retrying. Processing a record resets a task's time.
func (e *Engine) trackRetries(now time.Time) {
	previous := e.health.retrying
	e.health.retrying = nil
	for _, t := range e.running {
		if !t.runner.Retrying() {
			continue
		}
		r := retrying{t.id, t.runner.Counters().Processed, now}
		for _, old := range previous {
			if old.task == r.task && old.processed == r.processed {
				r.since = old.since
			}
		}
		e.health.retrying = append(e.health.retrying, r)
	}
}

// mayCommit reports whether a task has work to commit, or cannot tell yet.
func (e *Engine) mayCommit(t *assigned) bool {
	if t.runner == nil {
		return t.role == active && !t.prepared
	}
	for _, in := range t.runner.Inputs() {
		if lag, known := e.input.Lag(in.TopicPartition); !known || lag > 0 {
			return true
		}
	}
	return t.runner.Ready() || t.runner.Dirty()
}

// Reads returns the partitions that a task of the view needs in its current state: its inputs if it
// is active, and its changelogs unless it is running.
func (v *View) Reads(t TaskStatus) (partitions []gateway.TopicPartition) {
	if index := slices.Index(v.layout.ids, t.ID); t.Active && index >= 0 {
		partitions = slices.Clone(v.layout.inputs(index))
	}
	if !t.Running {
		for _, s := range v.layout.graph.Subtopologies[t.ID.Subtopology].Stores {
			partitions = append(partitions,
				gateway.TopicPartition{Topic: s.Changelog, Partition: t.ID.Partition})
		}
	}
	return partitions
}

// AllReads returns the partitions that the tasks and the global stores need.
func (v *View) AllReads() (partitions []gateway.TopicPartition) {
	if v.layout == nil {
		return nil
	}
	for _, t := range v.Tasks {
		partitions = append(partitions, v.Reads(t)...)
	}
	for _, s := range v.layout.graph.Globals {
		partitions = append(partitions, v.layout.All(s.Changelog)...)
	}
	return partitions
}
