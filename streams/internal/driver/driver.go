package driver

import (
	"bytes"
	"cmp"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/state"
)

// Config configures a Driver; see streamstest.DriverConfig.
type Config struct {
	Graph        *graph.Graph
	Partitions   graph.Partitions
	Policy       task.Policy
	Now          int64
	ManualCommit bool
}

// Driver holds the topics, tasks and stores of one application.
type Driver struct {
	sightings manifest.Sightings
	catalog
	config     Config // Graph and Now are the current ones
	logs       map[string][]Entry
	partitions map[gateway.TopicPartition]*partition
	ready      readyHeap
	tasks      []*runner
	stores     map[storeID]*store.Store
	retired    task.Counters // totals of the tasks discarded by restarts
	failures   []*task.Failure
	hops       int      // number of topics that the current record has passed through
	extra      []string // the topics of CreateTopic
}

// Entry is a record of a topic.
type Entry struct {
	gateway.Record
	Partition int32
}

// runner is a task with its place in the graph.
type runner struct {
	*task.Task
	sub       *graph.Subtopology
	partition int32
}

type storeID struct {
	spec      *graph.Store
	partition int32 // 0 for a global store
}

// New starts all tasks.
func New(config Config) (*Driver, error) {
	counts, err := UserTopics(config.Partitions, 1, config.Policy, config.Graph)
	if err != nil {
		return nil, err
	}
	d := newDriver(config, counts)
	return d, d.Restart()
}

// newDriver returns a driver that has the given topics, and no tasks.
func newDriver(config Config, counts graph.Partitions) *Driver {
	d := &Driver{
		config: config, logs: map[string][]Entry{},
		partitions: map[gateway.TopicPartition]*partition{},
		catalog: catalog{
			counts: graph.Partitions{}, ids: map[string]manifest.ID{}, manifest: &manifest.Manifest{}},
	}
	for _, topic := range sortedKeys(counts) {
		d.create(topic, counts[topic])
	}
	return d
}

// start replaces the tasks and stores, queues the records that no task has taken yet, and
// initializes the tasks.
func (d *Driver) start() error {
	for _, r := range d.tasks {
		for _, in := range r.Inputs() {
			d.partition(in.TopicPartition).reader = nil
		}
	}
	d.retired, d.tasks, d.stores, d.hops = d.Counters(), nil, map[storeID]*store.Store{}, 0
	for _, spec := range d.config.Graph.Stores {
		for _, e := range d.logs[spec.Changelog] {
			if err := spec.CheckRecord(spec.InlineIDs(e.Record)); err != nil {
				return err
			}
			d.restore(spec, e)
		}
	}
	for _, sub := range d.config.Graph.Subtopologies {
		for p := range d.counts.Tasks(sub) {
			if err := d.startTask(sub, p); err != nil {
				return err
			}
		}
	}
	for _, topic := range sortedKeys(d.counts) {
		for _, e := range d.logs[topic] {
			d.enqueue(d.partition(gateway.TopicPartition{Topic: topic, Partition: e.Partition}), e)
		}
	}
	for _, r := range d.tasks {
		_, err := r.Init(d.Now())
		if err := cmp.Or(err, d.autoCommit(r)); err != nil {
			return err
		}
	}
	return nil
}

func (d *Driver) startTask(sub *graph.Subtopology, partition int32) (err error) {
	var offsets []gateway.Offset
	for _, source := range sub.Sources {
		for _, topic := range d.counts.Names(source) {
			p := d.partitions[gateway.TopicPartition{Topic: topic, Partition: partition}]
			if p != nil && p.committed != nil {
				offsets = append(offsets, *p.committed)
			}
		}
	}
	r := &runner{sub: sub, partition: partition}
	r.Task, err = task.New(task.Config{
		Graph: d.config.Graph, Subtopology: sub.ID, Partition: partition,
		Partitions: d.counts, Offsets: offsets, Policy: d.config.Policy,
		Store:     func(spec *graph.Store) *store.Store { return d.store(spec, partition) },
		Send:      d.append,
		Sighted:   d.sightings.Sighted,
		OnFailure: func(f *task.Failure) { d.failures = append(d.failures, f) },
	})
	if err != nil {
		return err
	}
	for _, in := range r.Inputs() {
		in.SetLag(0, true)
		start, _ := d.manifest.Start(in.TopicPartition, d.ids[in.Topic])
		p := d.partition(in.TopicPartition)
		p.reader, p.next = r, max(p.next, start)
		if p.committed != nil {
			in.Time = p.time
		}
	}
	d.tasks = append(d.tasks, r)
	return nil
}

func (d *Driver) store(spec *graph.Store, partition int32) *store.Store {
	id := storeID{spec, partition}
	if spec.Global {
		id.partition = 0
	}
	if d.stores[id] == nil {
		options := store.Options{TTLMillis: spec.TTLMillis, StartMillis: spec.StartMillis}
		d.stores[id] = store.NewMemory(options)
	}
	return d.stores[id]
}

func (d *Driver) restore(spec *graph.Store, e Entry) {
	if e.Key != nil {
		e.Record = spec.InlineIDs(e.Record)
		records := []store.Record{{Key: spec.StoredKey(e.Key), Value: e.Value, Time: e.Timestamp}}
		_ = d.store(spec, e.Partition).Restore(records, state.Checkpoint{}) // in-memory: no errors
	}
}

// Now returns the wall-clock time.
func (d *Driver) Now() int64 { return d.config.Now }

// Graph returns the graph that runs.
func (d *Driver) Graph() *graph.Graph { return d.config.Graph }

// Log returns the records of all partitions of a topic, in the order in which they were written.
func (d *Driver) Log(topic string) []Entry { return d.logs[topic] }

// Failures returns the failures that were skipped or dead-lettered.
func (d *Driver) Failures() []*task.Failure { return d.failures }

// Contents returns a copy of the entries of all partitions of a store, sorted by key.
func (d *Driver) Contents(spec *graph.Store) (records []gateway.Record) {
	for p := range d.counts[spec.Changelog] {
		if s := d.stores[storeID{spec, p}]; s != nil {
			s.Range(nil, nil, func(key, value []byte, timestamp int64) bool {
				records = append(records, clone(gateway.Record{Key: key, Value: value, Timestamp: timestamp}))
				return true
			})
		}
	}
	byKey := func(a, b gateway.Record) int { return bytes.Compare(a.Key, b.Key) }
	slices.SortStableFunc(records, byKey)
	return records
}

// Counters returns the sums over all tasks and restarts.
func (d *Driver) Counters() task.Counters {
	sum := d.retired
	for _, r := range d.tasks {
		sum.Add(r.Counters())
	}
	return sum
}
