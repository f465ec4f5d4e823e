package envtest

import (
	"slices"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
)

// Body is the part of a case that runs on one shard, in its own task.
type Body func(t *task.Task, w *env.World)

// Directory is an opaque handle to a harness's log directory.
type Directory any

// Harness runs nodes on the implementation under test. Suite calls it from the test's goroutine,
// one case at a time.
type Harness interface {
	// Directory creates an empty log directory for the duration of the test.
	Directory(t testing.TB) Directory
	// Run starts a node on the directory with one shard per body, and runs each body in a task on its
	// shard. It returns after all bodies have returned and the node has shut down cleanly, so a second
	// Run on the same directory is a restart. If the bodies hang, it fails the test and lists the
	// blocked tasks. A message sent to a shard before it calls Shards.Receive is buffered.
	Run(t testing.TB, on Directory, bodies ...Body)
}

// Case is one named conformance test.
type Case struct {
	Name string
	// Bodies run concurrently on one node, one per shard.
	Bodies []func(s *Scene)
	// Again, when set, runs after a clean restart on the same directory.
	Again func(s *Scene)
}

// Suite runs every case against the harness's world, each on a fresh directory,
// then the random operation sequences.
func Suite(t *testing.T, h Harness) {
	for _, c := range Cases() {
		t.Run(c.Name, func(t *testing.T) { Run(t, h, c) })
	}
	t.Run("random", func(t *testing.T) { randomSuite(t, h) })
}

// Cases returns all cases, for harnesses that run them individually.
func Cases() []Case {
	var all []Case
	for _, group := range [][]Case{
		nameCases(), directoryCases(), byteCases(), vectorCases(), truncateCases(),
		durableCases(), throughCases(), residentCases(), cacheCases(), handleCases(),
		{watchCase()}, NetworkCases(),
		loopCases(), worldCases(), shardCases(),
	} {
		all = append(all, group...)
	}
	return all
}

// NetworkCases returns the cases that test connections.
func NetworkCases() []Case {
	return slices.Concat(
		frameCases(), connectCases(), closeCases(), limitCases(), sendCases(), rangeCases(),
	)
}

// Run runs one case on a fresh directory.
func Run(t *testing.T, h Harness, c Case) {
	directory := h.Directory(t)
	bodies := make([]Body, len(c.Bodies))
	for i, body := range c.Bodies {
		bodies[i] = inScene(t, body)
	}
	h.Run(t, directory, bodies...)
	if c.Again != nil && !t.Failed() {
		h.Run(t, directory, inScene(t, c.Again))
	}
}

func one(name string, body func(s *Scene)) Case {
	return Case{Name: name, Bodies: []func(*Scene){body}}
}

func restarted(name string, before, after func(s *Scene)) Case {
	return Case{Name: name, Bodies: []func(*Scene){before}, Again: after}
}
