package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/sim/chance"
	"odradek/sim/testbed"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Config describes a run. Fields that also exist in streamstest.Simulation are documented there.
type Config struct {
	Seed uint64
	// Versions holds the topology, followed by its upgrade if there is one.
	Versions []Version
	// Exclusive is set if the upgrade requires all instances to stop first.
	Exclusive  bool
	Partitions graph.Partitions // the partition counts of the user's topics
	Input      []testbed.Input
	Policy     task.Policy

	Brokers, Instances int
	Idle               time.Duration
	Log                bool

	incident Incident
}

// Version is a version of the topology.
type Version struct {
	// Build builds a new graph for each process and each replay. Graph holds one such graph, for
	// inspecting the topology.
	Build func() (*graph.Graph, error)
	Graph *graph.Graph
}

// Graphs returns the graph of each version.
func (c *Config) Graphs() (graphs []*graph.Graph) {
	for _, v := range c.Versions {
		graphs = append(graphs, v.Graph)
	}
	return graphs
}

// Result is the outcome of a run.
type Result struct {
	Report  testbed.Report
	Shape   string          // describes the configuration that the seed chose
	Failure *Failure        // nil if all checks passed
	Records testbed.Records // the committed records of all topics, with an entry for each partition
	// Counters and Lateness cover the committed steps.
	Counters task.Counters
	Lateness []task.Lateness
}

type run struct {
	Config
	operation
	bed            *testbed.Bed
	standbys       int
	commitInterval time.Duration
	snapshotBytes  int64
	takeoverLagMax int64
	reorderBytes   int
	processes      []*process
	// firstOffsets has the lowest offset at which any process has started each input.
	firstOffsets map[logID]int64
	counters     task.Counters
	lateness     []task.Lateness
}

// Run simulates and checks one seed.
func Run(c Config) Result {
	random := chance.New(c.Seed, "streams")
	c.Brokers = cmp.Or(c.Brokers, 1+2*int(random.Below(2)))
	c.Instances = cmp.Or(c.Instances, 2+int(random.Below(2)))
	r := &run{Config: c, standbys: int(random.Below(2)), snapshotBytes: 1 << random.Below(10),
		commitInterval: 50 * time.Millisecond << random.Below(3), takeoverLagMax: 4 << random.Below(6),
		firstOffsets: map[logID]int64{}}
	r.reorderBytes = (1 + len(c.Input)) << (4 * random.Below(3)) // the lowest makes lanes overflow
	stretch := 1
	if len(c.Versions) > 1 || c.incident != (Incident{}) {
		stretch = 2 // an operation interrupts the application several times
	}
	r.bed = testbed.New(testbed.Config{Seed: c.Seed, Brokers: c.Brokers, Instances: c.Instances,
		Main: r.main, Stretch: stretch, FollowAll: true, Log: c.Log})
	r.planOperation()
	r.createTopics()
	if c.incident.Backlog {
		r.bed.RunBacklog(c.Input)
	} else {
		r.bed.Run(c.Input)
	}
	result := Result{Failure: r.finish(), Records: testbed.Records{},
		Shape: fmt.Sprintf("brokers: %d, instances: %d, standbys: %d, commit interval: %v",
			c.Brokers, c.Instances, r.standbys, r.commitInterval)}
	for _, l := range r.logs() {
		result.Records[l.TopicPartition] = r.bed.Records(l.TopicPartition)
	}
	result.Lateness = r.lateness
	if result.Report, result.Counters = r.bed.Close(), r.counters; result.Report.Failure != nil {
		result.Failure = r.bedFailure(result.Report.Failure)
	}
	return result
}

// createTopics creates the user's topics. The engines create the internal ones, under faults.
func (r *run) createTopics() {
	var specs []gateway.TopicSpec
	for _, name := range slices.Sorted(maps.Keys(r.Partitions)) {
		spec := gateway.TopicSpec{Name: name, Partitions: r.Partitions[name]}
		if name == r.incident.Topic {
			spec.Partitions = r.incident.formerPartitions
		}
		if r.isCompactedInput(name) {
			spec.Configs = []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}
		}
		if spec.Partitions > 0 {
			specs = append(specs, spec)
		}
	}
	r.bed.CreateTopics(specs)
}

// graph returns the graph of the version that was deployed last.
func (r *run) graph() *graph.Graph { return r.Versions[r.deployed].Graph }

func (r *run) isChangelog(topic string) bool {
	logs := func(s *graph.Store) bool { return !s.Global && s.Changelog == topic }
	return slices.ContainsFunc(r.Versions,
		func(v Version) bool { return slices.ContainsFunc(v.Graph.Stores, logs) })
}

// finish lets the application catch up, stops it and runs the checks. A stall is reported last,
// because an incorrect result may be its cause.
func (r *run) finish() *Failure {
	stall := r.failure
	if stall == nil {
		stall = r.awaitProcessed()
	}
	if stall == nil {
		stall = r.awaitClosed()
	}
	if stall == nil && r.Idle > 0 {
		r.bed.World.RunFor(r.Idle)
		stall = r.awaitProcessed()
	}
	if stall == nil {
		stall = r.awaitReplicas()
	}
	copies := r.localCopies()
	if !r.bed.Stop() {
		return cmp.Or(stall, r.stalled("an instance has not exited after a request to stop"))
	}
	if r.bed.Sync(); r.bed.Failed() {
		return nil
	}
	written := r.written()
	if f := r.checkLogs(written); f != nil {
		return f
	}
	replay, f := r.checkReplay(written)
	if f != nil {
		return f
	}
	for _, t := range replay.all {
		r.counters.Add(t.Counters())
		r.lateness = append(r.lateness, t.Lateness()...)
	}
	return cmp.Or(replay.checkCopies(copies), r.failure, stall)
}
