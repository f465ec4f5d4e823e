package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/task"
)

// routesMax bounds the known topics, for each of which the producer also holds metadata.
const routesMax = 10_000

// routes holds the topics that sinks have chosen per record.
type routes struct {
	layout  *layout // the known topics are discarded when it is replaced
	known   map[string]route
	names   []string // the known topics that exist
	pending []string // the topics that tasks are waiting for

	retry         backoff
	retryAt       time.Time
	refreshAt     time.Time
	failedCommits int64 // the total at the last refresh

	unflushed []TaskID // the tasks whose last flush was interrupted
}

// route is a topic's identity and size, or the permanent error that makes it unusable.
type route struct {
	gateway.Topic
	err error
}

// routesOf returns the routes for a task that starts.
func (e *Engine) routesOf(t *assigned) task.Routes {
	r := &e.routes
	i := slices.Index(r.unflushed, t.id)
	if i >= 0 {
		r.unflushed = slices.Delete(r.unflushed, i, i+1)
	}
	return task.Routes{Lookup: e.lookUpRoute, Sleep: e.gateway.Sleep, Eager: i >= 0}
}

// lookUpRoute implements task.Routes.Lookup. Blocking prolongs the open transaction, but the
// alternative is to abort it.
func (e *Engine) lookUpRoute(name string, block bool) (int32, error) {
	r := &e.routes
	found, ok := r.known[name]
	if !ok && block && e.resolveRoute(name) == nil {
		found, ok = r.known[name]
	}
	if !ok && !slices.Contains(r.pending, name) {
		r.pending = append(r.pending, name)
		e.txn.dueAt = time.Time{} // commit now, so that resolveRoutes runs
	}
	return found.Partitions, found.err
}

// resolveRoutes runs between transactions. It describes the topics that tasks are waiting for.
func (e *Engine) resolveRoutes() error {
	r, start := &e.routes, e.gateway.Now()
	if r.layout != e.layout {
		r.layout = e.layout
		r.reset()
	}
	if start.Before(r.retryAt) || start.Before(e.adminAt) {
		return nil
	}
	err := e.refreshRoutes(start)
	for err == nil && len(r.pending) > 0 && e.gateway.Now().Sub(start) < turnMax {
		name := r.pending[0]
		if r.pending, err = r.pending[1:], e.resolveRoute(name); err != nil {
			r.pending = append(r.pending, name) // last, so that it does not hold up the others
			break
		}
		r.retry = 0
		for _, t := range e.running {
			t.runner.Wake()
		}
	}
	if gateway.Retriable(err) {
		e.logger.warnLimited("cannot prepare an output topic; retrying", "error", err)
		e.postponeAdmin(start)
		r.retryAt = e.gateway.Now().Add(r.retry.next())
		return nil
	}
	return err
}

// resolveRoute creates a topic if it is missing, and makes it known. An error that concerns only
// this topic is stored for the tasks, which report it with their record.
func (e *Engine) resolveRoute(name string) error {
	r := &e.routes
	if _, ok := r.known[name]; ok {
		return nil
	}
	partitions, err := e.setup().CreateOutput(name, e.layout.Set)
	var described []gateway.Topic
	if err == nil {
		described, err = e.gateway.DescribeTopics([]string{name}) // for the topic ID
	}
	if err == nil {
		err = e.checkLosses([]string{name})
	}
	switch {
	case errors.Is(err, gateway.ErrAuthorization):
		r.known[name] = route{err: fmt.Errorf("allow Write on output topic %q, and Create unless it "+
			"exists: %w", name, err)}
	case errors.Is(err, gateway.ErrInvalid):
		r.known[name] = route{err: fmt.Errorf("create output topic %q: %w", name, err)}
	case err != nil:
		return fmt.Errorf("prepare output topic %q: %w", name, err)
	default:
		described[0].Partitions = partitions
		r.known[name], r.names = route{Topic: described[0]}, append(r.names, name)
	}
	return nil
}

// refreshRoutes checks the known topics periodically, and after a failed commit. If one has changed
// or there are too many, it discards them all, and also the producer with its metadata.
func (e *Engine) refreshRoutes(now time.Time) error {
	r, limit := &e.routes, routesMax
	for _, t := range e.running {
		limit += t.runner.SuspendedRoutes() // a step needs all of its topics at once
	}
	stale := len(r.known) > limit
	if !stale && now.Before(r.refreshAt) && r.failedCommits == e.totals.FailedCommits {
		return nil
	}
	r.refreshAt, r.failedCommits = now.Add(e.config.MaintenanceInterval), e.totals.FailedCommits
	known := map[string]route{} // without the errors, whose causes may be gone
	if !stale && len(r.names) > 0 {
		current, err := e.gateway.DescribeTopics(r.names)
		if stale = errors.Is(err, gateway.ErrAuthorization); err != nil && !stale {
			return fmt.Errorf("check output topics: %w", err)
		}
		for _, t := range current {
			known[t.Name] = r.known[t.Name]
			stale = stale || t != known[t.Name].Topic
		}
	}
	if r.known = known; stale {
		e.logger.Info("restarting all tasks to reload the output topics that are chosen per record")
		for _, name := range r.names {
			delete(e.limits.topics, name)
		}
		r.reset()
		e.abort()
	}
	return e.checkRoutedLosses()
}

func (r *routes) reset() { r.known, r.names = map[string]route{}, nil }
