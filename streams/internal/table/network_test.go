package table_test

import (
	"bytes"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/streamstest"
)

// network runs the tasks of a topology. Unlike the driver, it lets a test choose the partition of
// each input record and the order in which the tasks read their inputs.
type network struct {
	t         streamstest.T
	tasks     []*task.Task
	stores    map[gateway.TopicPartition]*store.Store // by changelog
	queues    map[gateway.TopicPartition][]gateway.Record
	ends      map[gateway.TopicPartition]int64
	out       rows // the latest values of the topic "out"
	warnings  []string
	sightings manifest.Sightings
}

func newNetwork(t streamstest.T, topology *streams.Topology, partitions int32) *network {
	n := &network{
		t: t, stores: map[gateway.TopicPartition]*store.Store{}, out: rows{},
		queues: map[gateway.TopicPartition][]gateway.Record{}, ends: map[gateway.TopicPartition]int64{},
	}
	n.deploy(topology, partitions, nil)
	return n
}

// offsets returns the offsets of all tasks, with their durable variables.
func (n *network) offsets() (offsets []gateway.Offset) {
	for _, t := range n.tasks {
		offsets = append(offsets, t.Offsets()...)
	}
	return offsets
}

// deploy replaces the tasks, and keeps the stores and the queued records.
func (n *network) deploy(topology *streams.Topology, partitions int32, offsets []gateway.Offset) {
	g, err := graph.Of(topology).Build()
	suite.NoError(n.t, err)
	counts := graph.Partitions{}
	for _, topic := range g.Topics {
		counts[topic.Name] = partitions
	}
	counts["out"] = 1
	counts, err = g.Resolve(counts)
	suite.NoError(n.t, err)
	n.tasks = nil
	for _, sub := range g.Subtopologies {
		for p := range counts.Tasks(sub) {
			t, err := task.New(task.Config{
				Graph: g, Subtopology: sub.ID, Partition: p, Partitions: counts, Offsets: offsets,
				Store: func(s *graph.Store) *store.Store { return n.store(s.Changelog, p) },
				Send:  n.send, Policy: task.Policy{Skip: true},
				Sighted: n.sightings.Sighted,
				Warn: func(message string, args ...any) {
					n.warnings = append(n.warnings, fmt.Sprintln(message, args))
				},
				OnFailure: func(f *task.Failure) { suite.NoError(n.t, f) },
			})
			suite.NoError(n.t, err)
			n.tasks = append(n.tasks, t)
		}
	}
}

func (n *network) store(changelog string, partition int32) *store.Store {
	id := gateway.TopicPartition{Topic: changelog, Partition: partition}
	if n.stores[id] == nil {
		n.stores[id] = store.NewMemory(store.Options{})
	}
	return n.stores[id]
}

func (n *network) send(to gateway.TopicPartition, r gateway.Record) {
	switch r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value); {
	case to.Topic != "out":
		r.Offset = n.ends[to]
		n.ends[to]++
		n.queues[to] = append(n.queues[to], r)
	case r.Value == nil:
		delete(n.out, string(r.Key))
	default:
		n.out[string(r.Key)] = string(r.Value)
	}
}

// step processes the next record of the queue that choose selects by its index. It reports false if
// all queues are empty or the task has stopped.
func (n *network) step(choose func(queues int) int) (bool, error) {
	var ready []gateway.TopicPartition
	var readers []*task.Task
	for _, t := range n.tasks {
		for _, in := range t.Inputs() {
			if len(n.queues[in.TopicPartition]) > 0 {
				ready, readers = append(ready, in.TopicPartition), append(readers, t)
			}
		}
	}
	if len(ready) == 0 {
		return false, nil
	}
	i := choose(len(ready))
	step := task.Step{Kind: task.RecordStep, Topic: ready[i].Topic, Record: n.queues[ready[i]][0]}
	err := readers[i].Apply(step)
	if err == nil {
		n.queues[ready[i]] = slices.Delete(n.queues[ready[i]], 0, 1)
	}
	return err == nil, err
}

// drain processes all records and compares their keys. It returns the error that stops a task.
func (n *network) drain() (err error) {
	for more := true; more; {
		more, err = n.step(func(int) int { return 0 })
	}
	for _, t := range n.tasks {
		if err == nil {
			err = t.ShareKeys(&n.sightings)
		}
	}
	return err
}

// flush does what precedes a commit.
func (n *network) flush() {
	for _, t := range n.tasks {
		_, err := t.Flush(0)
		suite.NoError(n.t, err)
	}
}
