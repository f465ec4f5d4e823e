package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/recovery"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

type role int

const (
	unassigned role = iota
	active
	standby
	warmup
	roles
)

// assigned is a task of this member. Standbys and warm-up replicas remain in the restoring state.
//
//	suspended --prepare--> restoring --start--> running
//	    ^----------------------+-----suspend------+
type assigned struct {
	index  int // index in layout.ids
	id     TaskID
	sub    *graph.Subtopology
	role   role
	stores []*changelog.Store // the stores of sub.Stores opened so far; all, once prepared

	prepared  bool
	runner    *task.Task       // nil unless running
	offsets   []gateway.Offset // last committed offsets, if active and prepared
	rewound   bool             // no task has written any of the offsets, and a tool has set one
	unstamped bool             // one of the offsets lacks a current stamp
	counted   task.Counters    // the part of runner's counters that is in the totals
	used      time.Duration    // processing time, minus that of the task that has run least

	strays []*flow.Strays // if running
	facts  recovery.Facts // if active and prepared
	order  taskOrder      // if active and prepared
	routed bool           // it chooses output topics per record

	inputTimes map[string]int64 // the committed Input.Time by topic, if active and prepared

	tableInputs map[string]*tableInput // by topic, if active and prepared

	retry    backoff
	retryAt  time.Time
	rejected *gateway.Offset // an input position that a broker found out of range
	progress restoreProgress
}

func (e *Engine) find(index int) *assigned {
	compare := func(t *assigned, index int) int { return t.index - index }
	if i, found := slices.BinarySearchFunc(e.tasks, index, compare); found {
		return e.tasks[i]
	}
	return nil
}

// prepareTasks prepares suspended tasks, the active ones first. It stops after about turnMax.
func (e *Engine) prepareTasks() error {
	start := e.gateway.Now()
	if start.Before(e.adminAt) {
		return nil
	}
	for role := active; role < roles; role++ {
		for _, t := range e.tasks {
			if t.role != role || t.prepared || start.Before(t.retryAt) {
				continue
			}
			err := e.prepare(t)
			if errors.Is(err, errSuperseded) {
				return e.release(t)
			}
			now := e.gateway.Now()
			if gateway.Retriable(err) {
				e.postponeAdmin(start)
				delay := t.retry.next()
				// Delay the retry, so that the other suspended tasks are prepared first.
				t.retryAt = now.Add(delay + 2*now.Sub(start))
				if delay == backoffMax || now.Sub(start) >= backoffMax {
					e.logger.warnLimited("a task is waiting for a broker, or for the transaction of "+
						"its previous owner to end", "task", t.id.String(), "error", err)
				}
			} else if err != nil {
				return fmt.Errorf("start task %s: %w", t.id, err)
			}
			if now.Sub(start) >= turnMax {
				return nil
			}
		}
	}
	return nil
}

// postponeAdmin is called when admin calls that began at start have failed. It delays further admin
// calls by as long as those took, so that running tasks get at least half of the time.
func (e *Engine) postponeAdmin(start time.Time) {
	if now := e.gateway.Now(); len(e.running) > 0 {
		e.adminAt = now.Add(now.Sub(start))
	}
}

// prepare starts a task's restore. It fetches the committed offsets first: once they are stable, a
// former owner can commit nothing more to the changelogs.
func (e *Engine) prepare(t *assigned) error {
	for _, spec := range t.sub.Stores[len(t.stores):] {
		s, err := e.openStore(spec, t.id.Partition)
		if err != nil {
			return err
		}
		t.stores = append(t.stores, s)
	}
	if t.role == active {
		if err := e.fetchOffsets(t); err != nil {
			return err
		}
	}
	for _, s := range t.stores {
		if err := e.changelogs.Follow(s); err != nil {
			return err
		}
	}
	t.prepared, t.retry = true, 0
	t.progress = restoreProgress{total: t.remaining(), start: e.gateway.Now()}
	return nil
}

// startRestored starts the active tasks whose stores have reached their targets.
func (e *Engine) startRestored() error {
	before := len(e.running)
	for _, t := range e.tasks {
		switch {
		case !t.prepared || t.runner != nil:
		case slices.ContainsFunc(t.stores, func(s *changelog.Store) bool { return !s.Following() }):
			e.suspend(t)
			t.retryAt = e.gateway.Now().Add(backoffMax)
		default:
			remaining := t.remaining()
			e.reportRestore(&t.progress, remaining, "task", t.id)
			if t.role == active && remaining == 0 {
				if err := e.start(t); err != nil {
					return err
				}
			}
		}
	}
	if len(e.running) != before {
		e.publish()
	}
	return nil
}

func (e *Engine) start(t *assigned) (err error) {
	for _, s := range t.stores {
		e.changelogs.Unfollow(s)
	}
	t.runner, err = task.New(task.Config{
		Graph: e.config.Graph, Subtopology: t.id.Subtopology, Partition: t.id.Partition,
		Partitions: e.layout.Partitions, Offsets: t.offsets, Policy: e.config.Policy,
		TopicIDs: e.layout.IDs, Send: e.send, Resumptions: t.order.committed,
		Store: func(spec *graph.Store) *store.Store {
			if spec.Global {
				return e.globals[slices.Index(e.config.Graph.Globals, spec)].store.Store
			}
			return t.stores[slices.Index(t.sub.Stores, spec)].Store
		},
		OnFailure: e.logFailure, Warn: e.logger.warnLimited, Context: e.config.Context,
		Limits: outputLimits{e}, Routes: e.routesOf(t),
		AtLeastOnce: e.config.AtLeastOnce, Survey: e.surveySpellings,
		Sighted: e.deployment.log.Sighted,
	})
	if err != nil {
		return fmt.Errorf("%w: %w", gateway.ErrInvalid, err)
	}
	t.runner.SetOrdered(e.group.ordered)
	e.watchStrays(t)
	e.stampOffsets(t)
	for _, offset := range t.offsets {
		t.runner.Input(offset.Topic).Time = t.inputTimes[offset.Topic]
		e.inputs[offset.TopicPartition] = t
		e.input.Assign(offset.TopicPartition, offset.Offset)
	}
	e.running = append(e.running, t)
	e.config.Observer.Opened(t.id, t.offsets)
	return nil
}

// suspend discards a task's uncommitted work, which must not be in a transaction that can still
// commit. The stores stay open.
func (e *Engine) suspend(t *assigned) {
	if t.runner != nil {
		for _, in := range t.runner.Inputs() {
			delete(e.inputs, in.TopicPartition)
			e.input.Unassign(in.TopicPartition)
		}
		for _, s := range t.stores {
			s.Abort()
		}
		e.running = slices.DeleteFunc(e.running, func(other *assigned) bool { return other == t })
	}
	t.prepared, t.runner, t.counted = false, nil, task.Counters{}
}

func (e *Engine) suspendAll() {
	for _, t := range e.tasks {
		if t.role == active {
			e.suspend(t)
		}
	}
	e.publish()
}

func (t *assigned) remaining() (offsets int64) {
	for _, s := range t.stores {
		offsets += s.Remaining()
	}
	return offsets
}
