package engine

import (
	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/internal/topics"
)

// Observer receives everything needed to replay an engine's work. Arguments are valid only during
// the call, except that the bytes of records are never overwritten.
type Observer interface {
	// Opened reports that a restored task starts at offsets. The task's steps since the last
	// Committing have been discarded.
	Opened(id TaskID, offsets []gateway.Offset)
	// Step reports a completed step.
	Step(id TaskID, step *task.Step)
	// Committing precedes Producer.Commit, whose transaction holds the steps of these tasks.
	Committing(ids []TaskID)
	// Committed reports the result of that commit.
	Committed(outcome gateway.Outcome)
	// GlobalOpened reports the initial contents of a global store.
	GlobalOpened(spec *graph.Store, contents store.Committed)
	// GlobalUpdated reports records that were applied to a global store, between steps.
	GlobalUpdated(spec *graph.Store, records []store.Record)
	// GlobalCleared reports that a global store is emptied.
	GlobalCleared(spec *graph.Store)
}

// Topics returns the topics and the version that the engine runs with, or nil while it has none. It
// is for an Observer.
func (e *Engine) Topics() *topics.Set {
	if e.layout == nil {
		return nil
	}
	return e.layout.Set
}

// NoObserver ignores all events.
type NoObserver struct{}

// Opened implements Observer.
func (NoObserver) Opened(TaskID, []gateway.Offset) {}

// Step implements Observer.
func (NoObserver) Step(TaskID, *task.Step) {}

// Committing implements Observer.
func (NoObserver) Committing([]TaskID) {}

// Committed implements Observer.
func (NoObserver) Committed(gateway.Outcome) {}

// GlobalOpened implements Observer.
func (NoObserver) GlobalOpened(*graph.Store, store.Committed) {}

// GlobalUpdated implements Observer.
func (NoObserver) GlobalUpdated(*graph.Store, []store.Record) {}

// GlobalCleared implements Observer.
func (NoObserver) GlobalCleared(*graph.Store) {}
