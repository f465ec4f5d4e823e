package driver

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"odradek/internal/gateway"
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
	config     Config // Partitions covers all topics; Now is the current time
	logs       map[string][]Entry
	partitions map[gateway.TopicPartition]*partition
	ready      readyHeap
	tasks      []*runner
	stores     map[storeID]*store.Store
	retired    task.Counters // totals of the tasks discarded by restarts
	failures   []*task.Failure
	hops       int // number of topics that the current record has passed through
}

// Entry is a record of a topic.
type Entry struct {
	gateway.Record
	Partition int32
}

// runner is a task with its committed offsets.
type runner struct {
	*task.Task
	sub       *graph.Subtopology
	partition int32
	offsets   []gateway.Offset
}

type storeID struct {
	spec      *graph.Store
	partition int32 // 0 for a global store
}

// New starts all tasks.
func New(config Config) (*Driver, error) {
	var err error
	if config.Partitions, err = Resolve(config, 1); err != nil {
		return nil, err
	}
	d := &Driver{
		config: config, logs: map[string][]Entry{},
		partitions: map[gateway.TopicPartition]*partition{},
	}
	for _, sub := range config.Graph.Subtopologies {
		for p := range config.Partitions.Tasks(sub) {
			r := &runner{sub: sub, partition: p}
			d.tasks = append(d.tasks, r)
			for _, topic := range sub.Sources {
				d.partition(gateway.TopicPartition{Topic: topic.Name, Partition: p}).reader = r
			}
		}
	}
	return d, d.start()
}

// partitionsMax bounds a topic, since each partition costs a task.
const partitionsMax = 10_000

// Resolve returns the partition counts of all topics. An input or output that config.Partitions
// omits has defaultCount.
func Resolve(config Config, defaultCount int32) (graph.Partitions, error) {
	counts := graph.Partitions{}
	for _, topic := range config.Graph.Topics {
		if !topic.Repartition {
			counts[topic.Name] = defaultCount
		}
	}
	for _, s := range config.Graph.Globals {
		counts[s.Changelog] = defaultCount
	}
	if topic := config.Policy.DeadLetterTopic; topic != "" {
		counts[topic] = defaultCount
	}
	//tidy:allow map-keys the keys are sorted
	for _, topic := range slices.Sorted(maps.Keys(config.Partitions)) {
		if counts[topic] == 0 {
			return nil, fmt.Errorf("topic %q has a partition count, but is no input or output", topic)
		}
		if counts[topic] = config.Partitions[topic]; counts[topic] < 1 || counts[topic] > partitionsMax {
			return nil, fmt.Errorf("topic %q has %d partitions; set 1 to %d",
				topic, counts[topic], partitionsMax)
		}
	}
	return config.Graph.Resolve(counts)
}

// Restart commits, discards all tasks and stores, and rebuilds them from changelogs and offsets.
func (d *Driver) Restart() error {
	if err := d.Commit(); err != nil {
		return err
	}
	d.retired = d.Counters()
	return d.start()
}

func (d *Driver) start() (err error) {
	d.stores = map[storeID]*store.Store{}
	for _, spec := range d.config.Graph.Stores {
		for _, e := range d.logs[spec.Changelog] {
			d.restore(spec, e)
		}
	}
	for _, r := range d.tasks {
		r.Task, err = task.New(task.Config{
			Graph: d.config.Graph, Subtopology: r.sub.ID, Partition: r.partition,
			Partitions: d.config.Partitions, Offsets: r.offsets, Policy: d.config.Policy,
			Store:     func(spec *graph.Store) *store.Store { return d.store(spec, r.partition) },
			Send:      d.append,
			OnFailure: func(f *task.Failure) { d.failures = append(d.failures, f) },
		})
		if err != nil {
			return err
		}
		for _, in := range r.Inputs() {
			in.SetLag(0, true)
		}
	}
	return nil
}

func (d *Driver) store(spec *graph.Store, partition int32) *store.Store {
	id := storeID{spec, partition}
	if spec.Global {
		id.partition = 0
	}
	if d.stores[id] == nil {
		d.stores[id] = store.NewMemory(store.Options{TTLMillis: spec.TTLMillis})
	}
	return d.stores[id]
}

func (d *Driver) restore(spec *graph.Store, e Entry) {
	if e.Key != nil {
		records := []store.Record{{Key: e.Key, Value: e.Value, Time: e.Timestamp}}
		_ = d.store(spec, e.Partition).Restore(records, state.Checkpoint{}) // in-memory: no errors
	}
}

// Now returns the wall-clock time.
func (d *Driver) Now() int64 { return d.config.Now }

// Partitions returns a topic's partition count, or 0 if the application has no such topic.
func (d *Driver) Partitions(topic string) int32 { return d.config.Partitions[topic] }

// Log returns the records of all partitions of a topic, in the order in which they were written.
func (d *Driver) Log(topic string) []Entry { return d.logs[topic] }

// Failures returns the failures that were skipped or dead-lettered.
func (d *Driver) Failures() []*task.Failure { return d.failures }

// Contents returns a copy of the entries of all partitions of a store, sorted by key.
func (d *Driver) Contents(spec *graph.Store) (records []gateway.Record) {
	for p := range d.Partitions(spec.Changelog) {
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
