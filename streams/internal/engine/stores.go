package engine

import (
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// dormantAgeMax is how long the files of a revoked task are kept in case it returns.
const dormantAgeMax = 10 * time.Minute

// LocalStore describes a store's files. It lets a restarted instance report its local state in
// JoinGroup without opening the stores. It is only a hint; correctness does not depend on it.
type LocalStore struct {
	Name       string
	Partition  int32
	Checkpoint state.Checkpoint
}

// dormantStore is a closed store whose files are still on disk.
type dormantStore struct {
	LocalStore
	since time.Time
}

func (e *Engine) location(name string, partition int32) state.Location {
	return state.Location{Dir: e.config.Dir, Name: name, Partition: partition, Logger: e.config.Logger}
}

func (e *Engine) openStore(spec *graph.Store, partition int32) (*changelog.Store, error) {
	e.dormant = slices.DeleteFunc(e.dormant,
		func(d dormantStore) bool { return d.Name == spec.Name && d.Partition == partition })
	return changelog.Open(e.config.Backend, e.location(spec.Name, partition), spec, e.layout.Set)
}

// closeTasks closes the stores of suspended tasks that are no longer in the View.
func (e *Engine) closeTasks(tasks []*assigned) (err error) {
	for _, t := range tasks {
		for _, s := range t.stores {
			e.changelogs.Unfollow(s)
			local := LocalStore{s.Spec.Name, t.id.Partition, s.Checkpoint()}
			e.dormant = append(e.dormant, dormantStore{local, e.gateway.Now()})
			err = errors.Join(err, s.Close())
		}
	}
	e.saveInventory()
	return changelog.DiskError(err)
}

// closeState closes all stores after an abort. The next Step starts by checking the topics.
func (e *Engine) closeState() error {
	tasks := e.tasks
	e.tasks, e.layout, e.group.owners, e.group.valid = nil, nil, nil, false
	e.publish()
	err := e.closeTasks(tasks)
	for _, g := range e.globals {
		if g.store != nil {
			g.restorer.Unfollow(g.store)
			err = errors.Join(err, changelog.DiskError(g.store.Close()))
			g.store = nil
		}
	}
	return err
}

// discardState empties all stores after one was found corrupt, since stores may share files.
func (e *Engine) discardState(cause error) (err error) {
	for _, g := range e.globals {
		if g.store != nil {
			g.restorer.Unfollow(g.store) // so that abort removes it from the View
		}
	}
	e.abort()
	for _, t := range e.tasks {
		e.suspend(t)
		for _, s := range t.stores {
			err = errors.Join(err, e.changelogs.Discard(s, cause.Error()))
		}
	}
	for _, g := range e.globals {
		if g.store != nil {
			err = errors.Join(err, g.restorer.Discard(g.store, cause.Error()))
		}
	}
	return err
}

// Stores is an iterator over the open stores and their partitions. Global stores have partition 0.
func (e *Engine) Stores(yield func(*changelog.Store, int32) bool) {
	for _, t := range e.tasks {
		for _, s := range t.stores {
			if !yield(s, t.id.Partition) {
				return
			}
		}
	}
	for _, g := range e.globals {
		if g.store != nil && !yield(g.store, 0) {
			return
		}
	}
}

func (e *Engine) inventory() (all []LocalStore) {
	for s, partition := range e.Stores {
		all = append(all, LocalStore{s.Spec.Name, partition, s.Checkpoint()})
	}
	for _, d := range e.dormant {
		all = append(all, d.LocalStore)
	}
	return all
}

func (e *Engine) saveInventory() {
	if e.config.SaveInventory != nil {
		e.config.SaveInventory(e.inventory())
	}
}

// positions returns, for each task, the sum of its local stores' changelog offsets.
func (e *Engine) positions() map[TaskID]int64 {
	positions := map[TaskID]int64{}
	for _, s := range e.inventory() {
		spec, sub := e.config.Graph.Store(s.Name)
		if sub == nil {
			continue
		}
		p := gateway.TopicPartition{Topic: spec.Changelog, Partition: s.Partition}
		if e.layout.Holds(p, s.Checkpoint.TopicID, s.Checkpoint.Offset) {
			positions[TaskID{sub.ID, s.Partition}] += s.Checkpoint.Offset
		}
	}
	return positions
}

// deleteDormant deletes the files of stores that have been closed for dormantAgeMax. It stops after
// about turnMax.
func (e *Engine) deleteDormant() {
	if slices.ContainsFunc(e.tasks, func(t *assigned) bool { return !t.prepared }) {
		return // an unprepared task may be about to open a dormant store
	}
	start := e.gateway.Now()
	for len(e.dormant) > 0 && e.gateway.Now().Sub(start) < turnMax {
		d := e.dormant[0]
		if start.Sub(d.since) < dormantAgeMax {
			return
		}
		e.dormant = e.dormant[1:]
		s, err := e.config.Backend.Open(e.location(d.Name, d.Partition))
		if err == nil {
			err = errors.Join(s.Clear(), s.Close())
		}
		if err != nil {
			e.logger.Warn("cannot delete an unused store; check the state directory",
				"store", d.Name, "partition", d.Partition, "error", err)
		}
	}
}
