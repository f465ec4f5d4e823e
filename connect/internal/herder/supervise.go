package herder

import (
	"cmp"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/client/connectapi"
	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/core/order"
	"odradek/netio/wait"
)

const (
	// handoffTimeout is how long a revoked task may delay its successor.
	handoffTimeout  = 5 * time.Second
	restartDelayMin = 250 * time.Millisecond
	// restartDelayMax caps the backoff. A run that lasts longer than this resets the backoff.
	restartDelayMax = 30 * time.Second
	errorBytesMax   = 8 << 10
)

// ownedTask is one assignment of a task to this worker.
type ownedTask struct {
	key     statusKey
	logger  *slog.Logger
	since   time.Time
	revoked bool
	run     *run // nil while nothing runs

	failures  int // the number of consecutive failures
	restartAt time.Time
	halted    bool
	newHalts  []halt // not yet stored

	status, published status
	publishedAt       time.Time

	// See TaskSnapshot.
	retries  int64
	caughtUp time.Time
}

// run is the herder's state for one running Task.
type run struct {
	task     *Task
	stop     func()
	stopping bool
	since    time.Time
	// confirms counts the calls of Confirm. marked is the count when the latest marker was written,
	// and markerEnd is the offset after that marker.
	confirms, marked int
	markerEnd        int64
}

func (r *run) requestStop() {
	if r != nil && !r.stopping {
		r.stopping = true
		r.stop()
	}
}

func (h *Herder) stopTasks() {
	for _, o := range h.owned.Entries() {
		o.run.requestStop()
	}
}

// reconcile starts and stops tasks to match the view.
func (h *Herder) reconcile() {
	for _, o := range h.owned.Entries() {
		o.revoked = true
	}
	for name, c := range h.view.connectors.Entries() {
		for i, s := range c.Slots {
			if s.assigned() && s.ID == h.group.generation.MemberID && h.manages(name) {
				h.own(c.taskKey(i)).revoked = false
			}
		}
	}
	for _, o := range h.owned.Entries() {
		h.collect(o)
		h.supervise(o)
	}
}

func (h *Herder) own(key statusKey) *ownedTask {
	o, found := h.owned.Get(key)
	if !found {
		o = &ownedTask{key: key, since: h.gateway.Now(),
			logger: h.config.Logger.With("connector", key.Connector, "task", key.Task),
			status: status{MemberID: h.group.generation.MemberID,
				Task: control.Task{State: control.Unassigned, Worker: h.config.WorkerID}}}
		h.owned.Put(key, o)
	}
	return o
}

func (h *Herder) supervise(o *ownedTask) {
	c, now := h.view.connector(o.key.Connector), h.gateway.Now()
	cause, halted := h.view.haltOf(c, o.key.Task)
	switch r := o.run; {
	case o.revoked || h.group.isolated:
		r.requestStop()
	case halted:
		r.requestStop()
		showHalt(&o.status.Task, cause)
	case o.halted: // until storeHalts succeeds
	case c.Target == control.Paused:
		if r.requestStop(); r == nil {
			o.status.Task.State, o.failures, o.restartAt = control.Paused, 0, now
		}
	case r != nil:
		if !r.stopping && h.view.reached(r.markerEnd) {
			r.task.locked(func() {
				if r.task.confirmed != r.marked {
					// A session must also know the topics that only other tasks have used.
					known := h.view.knownTopics(c)
					maps.Copy(known, r.task.topicIDs)
					r.task.topicIDs = known
				}
				r.task.confirmed, r.task.halts = r.marked, c.Halts
			})
		}
	case !now.Before(o.restartAt) && h.handedOff(c.Name, o.since):
		o.logger.Info("starting task")
		t := &Task{Connector: c.Name, Index: o.key.Task, Count: len(c.Slots), Source: c.Source,
			Config: c.Config, TransactionalID: h.view.transactionalID(c.Name, o.key.Task),
			seen: map[string]bool{}, topicIDs: h.view.knownTopics(c),
			parts: order.NewMap[string, control.Part](strings.Compare)}
		t.restored = h.config.Survived || c.TopicsEpoch < h.view.restoredEnd
		o.run = &run{task: t, since: now, stop: h.config.Spawn(t)}
	}
}

// handedOff reports whether the connector's revoked tasks on live workers have exited, or
// handoffTimeout has passed. Fencing is safe without this wait, which only avoids duplicates in an
// at-least-once sink.
func (h *Herder) handedOff(name string, since time.Time) bool {
	if h.gateway.Now().Sub(since) > handoffTimeout {
		return true
	}
	for key, o := range h.owned.Entries() {
		if o.revoked && o.run != nil && key.Connector == name {
			return false
		}
	}
	return !slices.ContainsFunc(h.view.stopping(name), h.group.has)
}

// collect updates o's status and the totals from the task's report.
func (h *Herder) collect(o *ownedTask) {
	if o.run == nil {
		return
	}
	report, s := o.run.task.takeReport(), &o.status.Task
	o.run.confirms = report.confirms
	o.measure(report, h.gateway.Now())
	s.Records += report.records
	s.Rejected += report.rejected
	s.Losses += report.losses
	s.Failures += report.failures
	h.totals.Losses += report.losses
	h.totals.Failures += report.failures
	h.totals.Records += report.records
	h.totals.Rejected += report.rejected
	if c := h.view.connector(o.key.Connector); !o.revoked {
		h.addTopics(c, report.topics)
	}
	if report.records > 0 {
		o.failures = 0
	}
	o.newHalts = append(o.newHalts, report.halts...)
	if report.partsChanged {
		s.Parts, s.Error = report.parts, cmp.Or(report.trace, s.Error)
	}
	switch {
	case report.exited && o.run.stopping && !errors.As(report.err, new(*connect.HaltError)):
		if report.err != nil && !errors.Is(report.err, gateway.ErrStopped) {
			o.logger.Warn("task failed while stopping", "error", report.err)
		}
		o.logger.Info("stopped task")
		s.State, s.Parts, o.run = control.Unassigned, nil, nil
	case report.exited:
		h.totals.Failures++
		o.fail(cmp.Or(report.err, errors.New("the task exited unexpectedly")), h.gateway.Now())
	case len(s.Parts) > 0:
		s.State = control.Failed
	case report.started:
		s.State = control.Running
		if report.waiting != "" {
			s.Error = shorten(connectapi.WaitingPrefix+report.waiting, errorBytesMax)
		} else if strings.HasPrefix(s.Error, connectapi.WaitingPrefix) {
			s.Error = ""
		}
	}
}

func (o *ownedTask) fail(err error, now time.Time) {
	if now.Sub(o.run.since) > restartDelayMax {
		o.failures = 0
	}
	o.failures++
	delay := wait.Backoff(o.failures, restartDelayMin, restartDelayMax)
	if delayed, ok := errors.AsType[*connect.DelayError](err); ok {
		delay = max(delay, delayed.Delay)
	}
	o.run, o.restartAt = nil, now.Add(delay)
	s := &o.status.Task
	s.State, s.Parts, s.Error = control.Failed, nil, shorten(err.Error(), errorBytesMax)
	s.Failures++
	if o.halted = errors.As(err, new(*connect.HaltError)); o.halted {
		o.newHalts = append(o.newHalts, halt{Task: o.key.Task, Cause: s.Error})
		o.logger.Error("task halted until an operator acts", "error", s.Error)
		return
	}
	o.logger.Error("task failed and will restart", "error", s.Error, "delay", delay)
}
