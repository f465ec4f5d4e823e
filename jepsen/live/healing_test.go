package live

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/batch"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
)

var healingMiB = flag.Int64("healing-mib", 0,
	"run TestHealing with `N` MiB of existing records; from 512, moves have the default throttle")

const (
	// healingDelay must exceed a restart on a busy machine.
	healingDelay = 15 * time.Second
	// defaultThrottleMiB is the data size from which moves are slow enough to observe at the default
	// throttle of 32 MiB/s. Less data gets a proportionally lower throttle.
	defaultThrottleMiB = 512
)

// healingRun is six nodes in three racks under load.
type healingRun struct {
	*healingCluster
	load *killRun
	// existing holds the records from before the load, which are most of the data.
	existing *bulk
	racks    map[int32]int
}

// Six nodes in three racks lose the active controller with its disk, and gain two nodes. Without a
// command, they end fully replicated, rack-diverse and balanced, with every record on each replica.
// A rolling restart moves nothing, before or after.
func TestHealing(t *testing.T) {
	if *healingMiB <= 0 {
		t.Skip("it takes minutes: see make healing")
	}
	r, ctx := newHealingRun(t), t.Context()
	suite.NoError(t, r.load.startBrokers(ctx))
	r.awaitReplicated() // all brokers have registered
	suite.NoError(t, r.load.setUp(ctx))
	defer r.load.admin.Close()
	r.load.probe.stop() // its rate depends on the latency, which would distort the measurement
	r.fill(ctx)

	steps := []func(context.Context){r.restartEach, r.loseOneAndAddTwo, r.restartEach}
	r.load.Rounds = len(steps)
	r.load.inject = func(ctx context.Context, round *Round) error {
		committed := r.load.recorder.ended().Committed
		steps[round.Number-1](ctx)
		if r.load.recorder.ended().Committed == committed {
			t.Errorf("no transaction was committed in step %d", round.Number)
		}
		return nil
	}
	suite.NoError(t, r.load.underLoad(ctx))

	r.eventually("the end offsets are listed", func(ctx context.Context) error {
		return r.existing.check(ctx, r.admin)
	})
	r.compareReplicas()
	acknowledged, _ := r.load.recorder.counts()
	ended := r.load.recorder.ended()
	t.Logf("acknowledged %d records; transactions: %+v", acknowledged, ended)
	if verdict := r.load.recorder.verdict(); verdict.Result != check.Pass {
		t.Fatal(verdict)
	}
	if acknowledged == 0 || ended.Aborted == 0 {
		t.Error("the run needs acknowledged records and aborted transactions")
	}
}

func newHealingRun(t *testing.T) *healingRun {
	settings := slices.Concat(busyHostSettings(), healerSettings())
	settings = append(settings, "--min.insync.replicas", "2",
		"--"+healingconfig.Mode, healingconfig.Balance,
		"--"+healingconfig.Delay, fmt.Sprint(healingDelay.Milliseconds()))
	if *healingMiB < defaultThrottleMiB {
		rate := (32 << 20) * *healingMiB / defaultThrottleMiB
		settings = append(settings, "--"+healingconfig.Rate, fmt.Sprint(rate))
	}
	load, err := Kill{Nodes: 6, Binary: buildBroker(t), Dir: t.ArtifactDir(), Producers: 1,
		Partitions: 6, Seed: 1, Groups: Groups{Count: 1, Members: 2},
		Transactions: Transactions{Producers: 2, Transformers: 1}, Settings: settings}.newRun()
	suite.NoError(t, err)
	load.cluster.pace = trafficPace
	r := &healingRun{healingCluster: newHealingCluster(t, load.cluster), load: load,
		racks: map[int32]int{}}
	r.timeout += time.Duration(*healingMiB) * time.Second / 10
	for i, p := range r.processes {
		p.Settings = r.assignRack(p.Self.ID, i%3)
	}
	return r
}

// assignRack records a node's rack, and returns its settings.
func (r *healingRun) assignRack(id, rack int) []string {
	r.racks[int32(id)] = rack
	return append(r.load.settings(), "--broker.rack", fmt.Sprint("rack-", rack))
}

// fill writes the existing records, in partitions whose sizes differ by up to a factor of five.
func (r *healingRun) fill(ctx context.Context) {
	const partitions = 36
	b, err := newBulk(ctx, Bulk{Partitions: partitions}, &r.load.recorder, r.admin, r.bootstrap())
	suite.NoError(r.t, err)
	defer b.client.Close()
	r.existing = b
	r.eventually("the leaders serve the bulk topic", func(ctx context.Context) error {
		ends, err := kadm.NewClient(b.client).ListEndOffsets(ctx, b.name)
		return errors.Join(err, ends.Error())
	})
	value := make([]byte, 5*bulkRecordBytes)
	for written := int64(0); written < *healingMiB<<20; {
		for partition := range int32(partitions) {
			size := (1 + partition%5) * bulkRecordBytes
			b.produce(ctx, partition, value[:size])
			written += int64(size)
		}
		suite.NoError(r.t, b.client.Flush(ctx)) // a backlog would exceed the short request timeout
	}
}

// awaitRest waits until the cluster has settled, and the healer has nothing left to do.
func (r *healingRun) awaitRest() {
	r.t.Helper()
	r.awaitStatus("the healer has finished", severalPasses, func(s *healing.Status) bool {
		onlyLostVoter := len(s.Obstacles) == 1 && hasObstacle(s, healing.LostVoter)
		finished := s.State == healing.Idle || (s.State == healing.Blocked && onlyLostVoter)
		return finished && s.SettleMs == 0 && s.Mode == healingconfig.Balance
	})
}

// restartEach is a rolling restart. Each node stays down until the healer has noticed.
func (r *healingRun) restartEach(ctx context.Context) {
	r.awaitRest()
	before := len(r.replicaChanges())
	var longest time.Duration
	for _, p := range r.processes {
		began := time.Now()
		r.load.recorder.fault("stop", p)
		suite.NoError(r.t, p.Stop(ctx))
		r.awaitStatus(p.name()+" is absent", 1, func(s *healing.Status) bool {
			return slices.ContainsFunc(s.Absences, func(a healing.Absence) bool {
				return int(a.Broker) == p.Self.ID
			})
		})
		suite.NoError(r.t, r.start(ctx))
		longest = max(longest, time.Since(began))
		suite.NoError(r.t, r.awaitFullISR(ctx, r.admin))
	}
	r.t.Logf("restarted %d nodes, each within %.1f s; the delay is %v", len(r.processes),
		longest.Seconds(), healingDelay)
	r.awaitRest()
	for _, change := range r.replicaChanges()[before:] {
		r.t.Errorf("the rolling restart changed replicas: %+v", change)
	}
}

// loseOneAndAddTwo replaces the active controller by a node in its rack, and enlarges another rack.
func (r *healingRun) loseOneAndAddTwo(ctx context.Context) {
	meter := startMoveMeter(ctx, r.healingCluster)
	defer meter.stop()
	meter.measure("before moves")
	before := r.awaitReplicated()
	earlier := len(r.replicaChanges())

	victim, err := activeController(ctx, r.admin)
	suite.NoError(r.t, err)
	began := time.Now()
	r.load.recorder.fault("delete", r.node(victim))
	r.lose(r.node(victim))
	r.join(7, r.load.Binary, r.assignRack(7, r.racks[victim]))
	r.join(8, r.load.Binary, r.assignRack(8, (r.racks[victim]+1)%3))
	r.awaitReplicated()
	r.awaitRest()
	r.t.Logf("healed and balanced %.0f s after the loss of node %d, including the delay",
		time.Since(began).Seconds(), victim)
	meter.measure("after moves")
	meter.stop()

	after := r.awaitReplicated()
	changes := r.replicaChanges()[earlier:]
	r.checkPlacement(after)
	for _, change := range changes {
		if len(change.Replicas)-len(change.RemovingReplicas) < 3 {
			r.t.Errorf("a move lowered the replication factor: %+v", change)
		}
	}
	if len(meter.listed) == 0 {
		r.t.Error("ListPartitionReassignments showed no move")
	}
	meter.report()
	r.reportBytes(before, after, changes)
}

// checkPlacement checks that each partition is in all racks, and each topic is spread evenly over
// the nodes of each rack, including the new ones.
func (r *healingRun) checkPlacement(m kadm.Metadata) {
	for _, t := range m.Topics.Sorted() {
		counts := map[int32]int{}
		for _, p := range t.Partitions.Sorted() {
			racks := map[int]bool{}
			for _, id := range p.Replicas {
				racks[r.racks[id]] = true
				counts[id]++
			}
			if len(racks) != 3 {
				r.t.Errorf("%s-%d has replicas %v in %d racks", t.Topic, p.Partition, p.Replicas, len(racks))
			}
		}
		for _, id := range m.Brokers.NodeIDs() {
			if share := len(t.Partitions) / r.rackSize(id); counts[id] < share {
				r.t.Errorf("node %d has %d replicas of %s, want at least %d", id, counts[id], t.Topic, share)
			}
		}
	}
}

// rackSize counts the running nodes in a node's rack.
func (r *healingRun) rackSize(id int32) (size int) {
	for _, p := range r.processes {
		if r.racks[int32(p.Self.ID)] == r.racks[id] {
			size++
		}
	}
	return size
}

// compareReplicas checks that all replicas have the same bytes, because the history covers only
// what leaders return. It omits the internal topics, which each replica compacts by itself.
func (r *healingRun) compareReplicas() {
	topics := r.awaitReplicated().Topics
	topics.FilterInternal()
	topics.EachPartition(func(p kadm.PartitionDetail) {
		name := partitionName{p.Topic, p.Partition}
		r.eventually("the replicas of "+name.String()+" are equal", func(context.Context) error {
			holders := map[string][]int32{}
			for _, id := range p.Replicas {
				hash := sha256.New()
				if err := eachBatch(r.node(id), name, func(b batch.Batch) { hash.Write(b) }); err != nil {
					return err
				}
				digest := fmt.Sprintf("%x", hash.Sum(nil))
				holders[digest] = append(holders[digest], id)
			}
			if len(holders) != 1 {
				return fmt.Errorf("the nodes by digest are %v", holders)
			}
			return nil
		})
	})
}
