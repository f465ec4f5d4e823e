package simulation

import (
	"fmt"
	"maps"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/testbed"
)

const (
	sourceName, sinkName = "source", "sink"
	deadLetterTopic      = "dead"
	topicCount           = 2
	partitionCount       = 2
)

// run is the state that outlives the workers: the external systems, and what the checks need.
type run struct {
	bed     *testbed.Bed
	random  chance.Stream
	layout  herder.Layout
	calm    bool // the fault phase has ended
	reached map[string]int

	origin   origin
	target   target
	restores int // of the target
	// With latest, the sink has that reset policy, and no record is written until it has started.
	latest, started bool
	broken          bool
	incident        *incident
	trap            *trap
	loseWrite       bool // the next write to the target fails
	revision        int  // of the latest configuration

	// The last incarnation of changingTopic, and its records.
	changing gateway.Topic
	changed  testbed.Records
	// inputDeleted is set once that topic or some of its records have been deleted.
	inputDeleted bool

	// restoreSink is set in a run of sinkRestores, which checks the halts and losses itself.
	restoreSink func(*owner) connect.Plugin
	losses      int
}

// Run runs one seed. With log set, the report's story includes the logs of brokers and workers.
func Run(seed uint64, log bool) testbed.Report {
	r := &run{random: chance.New(seed, "connect"), reached: map[string]int{},
		target: newTarget(sinkKind(seed % uint64(sinkKinds))),
		layout: herder.Layout{
			Group: "workers", ConfigTopic: "configs", OffsetTopic: "offsets", StatusTopic: "status"}}
	brokers := 1 + 2*r.below(2)
	r.layout.ReplicationFactor = int16(brokers)
	r.bed = testbed.New(testbed.Config{
		Seed: seed, Brokers: brokers, Instances: 2 + r.below(2), Main: r.worker, Stretch: 3, Log: log})
	for _, p := range append(dataPartitions(), gateway.TopicPartition{Topic: deadLetterTopic}) {
		r.bed.Follow(p)
	}
	r.bed.Follow(gateway.TopicPartition{Topic: r.layout.OffsetTopic})
	if r.random.OneIn(2) {
		r.createInternalTopics()
	}
	if r.latest = seed%4 == 0; r.latest {
		for i := range topicCount {
			r.bed.CreateTopics([]gateway.TopicSpec{{Name: topicName(i), Partitions: partitionCount}})
		}
	}
	app := &application{operator: &operator{run: r}, next: item{shard: shardCount}}
	applicationDone := r.bed.Spawn("application", app.main)
	operatorDone := r.spawnOperator((*operator).operate)
	r.bed.Run(nil)
	r.calm = true
	r.await("the operator's last request has not completed", operatorDone)
	r.await("the application has not finished", applicationDone)
	if !r.latest {
		r.checkDeletedInput(app)
	}
	r.runDirected(seed)
	r.finish()
	report := r.bed.Close()
	maps.Copy(report.Reached, r.reached)
	return report
}

// createInternalTopics creates the workers' internal topics before the workers do, with other
// settings: the topics are compacted during the run, and the offset topic has several partitions,
// like a Java worker's.
func (r *run) createInternalTopics() {
	for _, name := range r.layout.Topics() {
		spec := gateway.TopicSpec{Name: name, Partitions: 1,
			Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}}
		if name == r.layout.OffsetTopic {
			spec.Partitions = 3
		}
		r.bed.CreateTopics([]gateway.TopicSpec{testbed.CompactEagerly(spec)})
	}
}

// finish ends the source's input, waits for the connectors and checks the results.
func (r *run) finish() {
	r.changed = testbed.Records{}
	for _, p := range r.changing.All() {
		r.changed[p] = r.bed.Reread(p)
	}
	r.loseWrite = true
	r.origin.end = max(r.available(), lateStart) + batchRecordsMax
	if r.broken {
		r.checkIsolation()
	}
	r.broken = false
	r.await("the source has not committed all records", func() bool { return r.checkSource() == nil })
	r.awaitNoLag("the sink has not caught up", r.sinkPartitions())
	if r.target.kind == table {
		r.checkGap()
	}
	r.awaitOperator("the statuses do not show running tasks and their topics", checkStatuses)
	if !r.bed.Stop() {
		r.fail(ruleProgress, "a worker did not stop")
	}
	if r.bed.Sync(); !r.bed.Failed() {
		r.checkSource()
		r.checkFencing()
		r.checkAcknowledged()
		r.checkSink()
		// Reread the offset topic only to update the coverage counts for compaction.
		r.bed.Reread(gateway.TopicPartition{Topic: r.layout.OffsetTopic})
	}
}

func (r *run) await(problem string, done func() bool) {
	if !r.bed.Await(done) {
		r.fail(ruleProgress, "%s after %v without faults", problem, testbed.RecoveryTimeout)
	}
}

func (r *run) fail(rule, format string, args ...any) {
	if !r.bed.Failed() {
		r.bed.World.FailWith(
			&sim.Failure{Rule: rule, Who: "checker", Reason: fmt.Sprintf(format, args...)})
	}
}

func (r *run) below(n int) int { return int(r.random.Below(uint64(n))) }

// injectFault decides at random whether a connector fault happens now.
func (r *run) injectFault(event string, oneIn uint64) bool {
	if r.calm || !r.random.OneIn(oneIn) {
		return false
	}
	r.reached[event]++
	return true
}

func topicName(i int) string { return fmt.Sprint("events", i) }

func dataPartitions() (all []gateway.TopicPartition) {
	for i := range topicCount {
		for p := range int32(partitionCount) {
			all = append(all, gateway.TopicPartition{Topic: topicName(i), Partition: p})
		}
	}
	return all
}
