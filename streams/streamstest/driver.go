package streamstest

import (
	"errors"
	"reflect"
	"time"

	"odradek/client/manifest"
	"odradek/streams"
	"odradek/streams/internal/driver"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// T is the part of testing.TB that reports a failure. Fatalf must not return.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// DriverConfig configures a [Driver]. The zero value is ready to use.
type DriverConfig struct {
	// Partitions sets the partition counts of input and output topics. The default is 1. A topic that
	// matches a pattern exists from the start if it is listed here, and otherwise from its first
	// record, which restarts the tasks as [Driver.Restart] does.
	Partitions map[string]int32
	// OnError is the error policy. A record that would stop the application fails the test, unless
	// it was written with [InputTopic.TryPipe].
	OnError streams.ErrorPolicy
	// Start is the initial wall-clock time. The default is the Unix epoch.
	Start time.Time
	// ManualCommit commits only in Commit and Restart, instead of after every record. Commits decide
	// when coalesced updates and changelog records appear; other output appears at once.
	ManualCommit bool
}

// Driver runs a topology without a broker, goroutines or a real clock. Each call returns when all
// its effects have been processed, including those that pass through other topics. Pending records
// are taken in order of timestamp, as by Java's TopologyTestDriver. Unlike in TopologyTestDriver,
// each task has its own stream time, as in production.
type Driver struct {
	t      T
	driver *driver.Driver
	// deployed is what an application would run. Unlike the driver's graph, it has split topics.
	deployed *manifest.Topology
}

// NewDriver starts a topology, and fails the test if [streams.Run] would refuse it as a new
// application. A Driver need not be closed.
func NewDriver(t T, topology *streams.Topology, config DriverConfig) *Driver {
	t.Helper()
	d := &Driver{t: t}
	g, err := graph.Of(topology).Build()
	d.check(err)
	running, err := g.Deploy(&manifest.Topology{})
	d.check(err)
	d.deployed = new(running.Describe())
	d.driver, err = driver.New(driver.Config{
		Graph: g.Unsplit(), Partitions: config.Partitions, Policy: task.Policy(config.OnError),
		Now: max(config.Start.UnixMilli(), 0), ManualCommit: config.ManualCommit,
	})
	d.check(err)
	return d
}

// Now returns the driver's wall-clock time.
func (d *Driver) Now() time.Time { return time.UnixMilli(d.driver.Now()).UTC() }

// AdvanceWallClock moves the wall clock in one jump. It fires the wall-clock timers that are due,
// and counts as idle time for [streams.Topology.AdvanceWhenIdle].
func (d *Driver) AdvanceWallClock(by time.Duration) {
	d.t.Helper()
	if by < 0 {
		d.t.Fatalf("streamstest: AdvanceWallClock(%v): the duration must not be negative", by)
	}
	d.check(d.driver.Advance(by.Milliseconds()))
}

// Commit commits all tasks. It is needed only with [DriverConfig].ManualCommit.
func (d *Driver) Commit() {
	d.t.Helper()
	d.check(d.driver.Commit())
}

// Restart commits, discards all tasks and stores, and restores them from the changelogs and the
// committed offsets, as an instance without local state would. The idle period of
// [streams.Topology.AdvanceWhenIdle] restarts.
func (d *Driver) Restart() {
	d.t.Helper()
	d.check(d.driver.Restart())
}

// Upgrade deploys another version of the topology, and fails the test if an application would
// refuse it. It is [Driver.Restart] with the new version: stores, timers, stream time and offsets
// carry over as in production, and so do the results of [Input] and [Output]. The new version then
// reads the records that its new inputs already have, according to their start positions.
//
// Upgrade is like stopping the only instance after it has processed all records. To test a rolling
// restart, or a change to a repartition topic with unprocessed records, use [Simulation].Upgrade.
// Write some records first, because a change to an empty store is no conflict.
func (d *Driver) Upgrade(topology *streams.Topology) {
	d.t.Helper()
	d.check(d.TryUpgrade(topology))
}

// TryUpgrade is Upgrade, but returns the error. If it wraps [streams.ErrIncompatible], the driver
// has committed, and continues with the previous topology.
func (d *Driver) TryUpgrade(topology *streams.Topology) error {
	g, err := graph.Of(topology).Build()
	if err != nil {
		return err
	}
	running, err := g.Deploy(d.deployed)
	if err != nil {
		return err
	}
	if err := d.driver.Upgrade(g.Unsplit()); err != nil {
		return publicError(err)
	}
	d.deployed = new(running.Describe())
	return nil
}

// CreateTopic creates a topic for a later [Driver.Upgrade], which would otherwise create it empty
// and with one partition. [Input] can write to it at once. The test fails if the topic exists. If a
// pattern of the running topology matches it, the tasks restart as in [Driver.Restart].
func (d *Driver) CreateTopic(topic string, partitions int32) {
	d.t.Helper()
	d.check(d.driver.CreateTopic(topic, partitions))
}

// Counters are totals over all tasks and restarts of a [Driver].
type Counters struct {
	Processed    int64 // records read, including failed ones and those of repartition topics
	Produced     int64 // records written, except to changelogs
	Skipped      int64 // failures that were skipped
	DeadLettered int64 // failures that were written to the dead-letter topic
	Late         int64 // records whose window had closed, or that predate a table's history
	Dropped      int64 // records dropped because of a null key or value
	Expired      int64 // store writes that had already outlived the store's TTL
	Ahead        int64 // records whose time was too far ahead to advance stream time
	Retries      int64 // repetitions after transient errors
}

// Counters returns the current totals.
func (d *Driver) Counters() Counters { return Counters(d.driver.Counters()) }

// Failures returns all failures that were skipped or dead-lettered so far.
func (d *Driver) Failures() (failures []*streams.RecordError) {
	for _, f := range d.driver.Failures() {
		failures = append(failures, (*streams.RecordError)(f))
	}
	return failures
}

// ReadStore returns the entries of all partitions of a table's or processor's key-value store, in
// the byte order of the encoded keys.
func ReadStore[K, V any](d *Driver, name string) (entries []streams.Record[K, V]) {
	d.t.Helper()
	spec, _ := d.driver.Graph().Store(name)
	if spec == nil {
		d.t.Fatalf("streamstest: there is no store %q in %v", name, d.driver.Graph())
		return nil
	}
	codecs, ok := spec.Schema.(flow.Codecs[K, V])
	if !ok {
		d.t.Fatalf("streamstest: store %q is not a key-value store from %v to %v",
			name, reflect.TypeFor[K](), reflect.TypeFor[V]())
	}
	for _, r := range d.driver.Contents(spec) {
		entry, err := decodeRecord(codecs, r)
		d.check(err)
		entries = append(entries, entry)
	}
	return entries
}

// publicError converts the failure of a record to the exported type.
func publicError(err error) error {
	if failure, ok := errors.AsType[*task.Failure](err); ok {
		return (*streams.RecordError)(failure)
	}
	return err
}

func (d *Driver) check(err error) {
	if err != nil {
		d.t.Helper()
		d.t.Fatalf("streamstest: %v", err)
	}
}
