package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/core/protocol/statetopic"
	"odradek/sim/chance"
	"odradek/sim/testbed"
)

// sourceRestores runs a source while the cluster loses all disks, with each partition uploaded up
// to another time. The restored topics must end up with every item once and in order.
type sourceRestores struct {
	*run
	// holdable are the partitions whose uploads may lag.
	holdable []gateway.TopicPartition
}

// RunSourceRestores runs one seed with two disasters: one during the other faults, and one after
// them.
func RunSourceRestores(seed uint64, log bool) testbed.Report {
	r := &sourceRestores{run: &run{random: chance.New(seed, "connect"), reached: map[string]int{},
		origin: origin{replayable: true},
		layout: herder.Layout{
			Group: "workers", ConfigTopic: "configs", OffsetTopic: "offsets", StatusTopic: "status"}}}
	brokers := 1 + 2*r.below(2)
	r.layout.ReplicationFactor = int16(brokers)
	r.bed = testbed.New(testbed.Config{Seed: seed, Brokers: brokers, Instances: 2, Main: r.worker,
		Stretch: 3, Tiered: true, Log: log})
	r.createTopics()
	created := r.spawnOperator(createSource)
	r.bed.Operation.Run = r.operate
	r.bed.Run(nil)
	r.calm = true
	r.await("the source was not created", created)
	r.awaitAllItems()
	r.holdUploads()
	r.loseAndRestore()
	r.awaitAllItems()
	report := r.bed.Close()
	maps.Copy(report.Reached, r.reached)
	return report
}

func (r *sourceRestores) createTopics() {
	r.holdable = []gateway.TopicPartition{{Topic: r.layout.ConfigTopic}, {Topic: r.layout.StatusTopic}}
	for i := range topicCount {
		spec := gateway.TopicSpec{Name: topicName(i), Partitions: partitionCount}
		if i > 0 && r.random.OneIn(4) {
			r.reached["restore.not-backed-up"]++
			spec.Configs = []gateway.TopicConfig{{Name: "remote.storage.enable", Value: "false"}}
		}
		r.bed.CreateTopics([]gateway.TopicSpec{spec})
	}
	for _, p := range dataPartitions() {
		r.bed.Follow(p)
	}
	offsets := gateway.Topic{Name: r.layout.OffsetTopic, Partitions: 1}
	if r.random.OneIn(2) { // otherwise the workers create it
		offsets.Partitions = 3
		r.bed.CreateTopics([]gateway.TopicSpec{testbed.CompactEagerly(gateway.TopicSpec{
			Name: offsets.Name, Partitions: offsets.Partitions, State: statetopic.ConnectorOffsets,
			Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}})})
	}
	r.holdable = slices.Concat(r.holdable, offsets.All(), dataPartitions())
}

func createSource(o *operator) error {
	tasks := 1 + o.below(3)
	o.configureTasks(sourceName, tasks)
	for o.strict[sourceName] {
		o.configureTasks(sourceName, tasks)
	}
	return nil
}

// operate causes a disaster once every task has committed, unless the faults prevent that.
func (r *sourceRestores) operate() {
	if !r.bed.Await(r.hasAllShards) {
		return
	}
	r.reached["restore.during-faults"]++
	r.holdUploads()
	r.loseAndRestore()
	r.bed.Wait(r.random.Between(0, 3*actionGapMax))
}

func (r *sourceRestores) hasAllShards() bool {
	shards := map[int]bool{}
	for _, p := range dataPartitions() {
		for _, record := range r.bed.Records(p) {
			shards[parseItem(record.Key).shard] = true
		}
	}
	return len(shards) == shardCount
}

// holdUploads ends the uploads of some partitions, each at another time.
func (r *sourceRestores) holdUploads() {
	r.bed.AwaitUploads()
	for _, p := range r.holdable {
		if r.random.OneIn(3) {
			r.reached["restore.held."+p.Topic]++
			r.bed.HoldUploads(p)
			r.bed.Wait(r.random.Between(0, testbed.SessionTimeout))
		}
	}
	r.bed.Wait(r.random.Between(0, actionGapMax))
}

// loseAndRestore restarts the workers before the restore, after it, or not at all.
func (r *sourceRestores) loseAndRestore() {
	stopped := r.random.OneIn(2)
	if stopped {
		r.bed.StopAll()
	}
	r.bed.LoseCluster()
	if stopped && r.random.OneIn(2) {
		r.reached["restore.twice"]++
		r.bed.RestoreCluster()
		r.bed.AwaitUploads()
		r.bed.LoseCluster()
	}
	if r.random.OneIn(2) {
		r.bed.StartAll(0)
	}
	r.bed.Wait(r.random.Between(0, actionGapMax))
	r.bed.RestoreCluster()
	r.bed.StartAll(0)
}

// awaitAllItems ends the origin after one more item, and waits until the topics have all of it.
func (r *sourceRestores) awaitAllItems() {
	r.origin.end = max(r.available(), lateStart) + 1
	r.awaitOperator("the source has not written all items", func(o *operator) error {
		for r.checkSource() != nil {
			c, err := o.store.Get(sourceName)
			if err != nil {
				return errNotYet
			}
			if slices.ContainsFunc(c.Tasks, r.needsRestart) {
				o.restart(sourceName)
			}
			o.sleep(testbed.SessionTimeout)
		}
		return nil
	})
	end := r.origin.end
	r.bed.Wait(max(0, recordInterval*time.Duration(end)-time.Duration(r.bed.World.Now())))
	r.origin.end = 0
}

// needsRestart reports whether a task has halted because its source hung while it was verified.
func (r *sourceRestores) needsRestart(t control.Task) bool {
	if t.Halted && !strings.Contains(t.Error, "if it was only unavailable, restart") {
		r.fail(ruleHalt, "the source has halted although it can repeat its records: %s", t.Error)
	}
	return t.Halted
}
