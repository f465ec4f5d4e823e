package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/internal/gateway"
	"odradek/sim/chance"
	"odradek/sim/testbed"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Config describes a run. Fields that also exist in streamstest.Simulation are documented there.
type Config struct {
	Seed uint64
	// Build builds a new graph for each process and each replay. Graph holds one such graph, for
	// inspecting the topology.
	Build      func() (*graph.Graph, error)
	Graph      *graph.Graph
	Partitions graph.Partitions // the partition counts of all topics
	Input      []testbed.Input
	Policy     task.Policy

	Brokers, Instances int
	Idle               time.Duration
	Log                bool
}

// Result is the outcome of a run.
type Result struct {
	Report  testbed.Report
	Shape   string          // describes the configuration that the seed chose
	Failure *Failure        // nil if all checks passed
	Records testbed.Records // the committed records of all topics
}

type run struct {
	Config
	bed            *testbed.Bed
	standbys       int
	commitInterval time.Duration
	snapshotBytes  int64
	takeoverLagMax int64
	partitions     []gateway.TopicPartition // of all topics, sorted
	processes      []*process
}

// Run simulates and checks one seed.
func Run(c Config) Result {
	random := chance.New(c.Seed, "streams")
	c.Brokers = cmp.Or(c.Brokers, 1+2*int(random.Below(2)))
	c.Instances = cmp.Or(c.Instances, 2+int(random.Below(2)))
	r := &run{Config: c, standbys: int(random.Below(2)), snapshotBytes: 1 << random.Below(10),
		commitInterval: 50 * time.Millisecond << random.Below(3), takeoverLagMax: 4 << random.Below(6)}
	r.bed = testbed.New(testbed.Config{Seed: c.Seed, Brokers: c.Brokers, Instances: c.Instances,
		Main: r.main, Log: c.Log})
	r.createTopics()
	r.bed.Run(c.Input)
	result := Result{Failure: r.finish(), Records: testbed.Records{},
		Shape: fmt.Sprintf("brokers: %d, instances: %d, standbys: %d, commit interval: %v",
			c.Brokers, c.Instances, r.standbys, r.commitInterval)}
	for _, p := range r.partitions {
		result.Records[p] = r.bed.Records(p)
	}
	if result.Report = r.bed.Close(); result.Report.Failure != nil {
		result.Failure = r.bedFailure(result.Report.Failure)
	}
	return result
}

// createTopics creates the user's topics. The engines create the internal ones, under faults.
func (r *run) createTopics() {
	var specs []gateway.TopicSpec
	for _, name := range slices.Sorted(maps.Keys(r.Partitions)) {
		repartition := func(t *graph.Topic) bool { return t.Repartition && t.Name == name }
		if !r.isChangelog(name) && !slices.ContainsFunc(r.Graph.Topics, repartition) {
			specs = append(specs, gateway.TopicSpec{Name: name, Partitions: r.Partitions[name]})
		}
		for i := range r.Partitions[name] {
			p := gateway.TopicPartition{Topic: name, Partition: i}
			r.partitions = append(r.partitions, p)
			r.bed.Follow(p)
		}
	}
	r.bed.CreateTopics(specs)
}

func (r *run) isChangelog(topic string) bool {
	return slices.ContainsFunc(r.Graph.Stores,
		func(s *graph.Store) bool { return !s.Global && s.Changelog == topic })
}

// finish lets the application catch up, stops it and runs the checks. A stall is reported last,
// because an incorrect result may be its cause.
func (r *run) finish() *Failure {
	stall := r.awaitProcessed()
	if stall == nil && r.Idle > 0 {
		r.bed.World.RunFor(r.Idle)
		stall = r.awaitProcessed()
	}
	if stall == nil {
		stall = r.awaitReplicas()
	}
	copies := r.localCopies()
	if !r.bed.Stop() {
		return cmp.Or(stall, stalled("an instance has not exited after a request to stop"))
	}
	if r.bed.Sync(); r.bed.Failed() {
		return nil
	}
	written := r.written()
	if f := r.checkLogs(written); f != nil {
		return f
	}
	replay, f := r.checkReplay()
	if f != nil {
		return f
	}
	return cmp.Or(replay.checkCopies(copies, written), stall)
}
