package rebalance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
)

const gib = 1 << 30

// layoutOf returns a cluster in which brokers 1 to running are up, with half-full disks of 100 GiB.
// Each partition of its topic "a" has 1 GiB.
func layoutOf(running int32, partitions ...[]int32) *Layout {
	l := &Layout{dirs: &admin.LogDirs{DescribedAllLogDirs: kadm.DescribedAllLogDirs{}}}
	details := kadm.PartitionDetails{}
	l.Metadata = &kadm.Metadata{Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: details}}}
	l.reassigning = map[admin.PartitionID]admin.Reassignment{}
	for id := int32(1); id <= running; id++ {
		l.Metadata.Brokers = append(l.Metadata.Brokers, kadm.BrokerDetail{NodeID: id})
		l.dirs.DescribedAllLogDirs[id] = kadm.DescribedLogDirs{"/d": {Broker: id, Dir: "/d",
			TotalBytes: 100 * gib, UsableBytes: 50 * gib, Topics: kadm.DescribedLogDirTopics{"a": {}}}}
	}
	for i, replicas := range partitions {
		p := kadm.PartitionDetail{Topic: "a", Partition: int32(i), Leader: -1, Replicas: replicas,
			ISR: slices.DeleteFunc(slices.Clone(replicas), l.isDown)}
		for _, id := range p.ISR {
			p.Leader = p.ISR[0]
			l.store(id, p.Partition, gib)
		}
		details[p.Partition] = p
	}
	return l
}

func (l *Layout) store(broker, partition int32, bytes int64) {
	l.dirs.DescribedAllLogDirs[broker]["/d"].Topics["a"][partition] =
		kadm.DescribedLogDirPartition{Topic: "a", Partition: partition, Size: bytes}
}

func (l *Layout) editDir(broker int32, edit func(*kadm.DescribedLogDir)) {
	dir := l.dirs.DescribedAllLogDirs[broker]["/d"]
	edit(&dir)
	l.dirs.DescribedAllLogDirs[broker]["/d"] = dir
}

func (l *Layout) fill(percents ...int64) *Layout {
	for i, percent := range percents {
		l.editDir(int32(i+1), func(d *kadm.DescribedLogDir) { d.UsableBytes = (100 - percent) * gib })
	}
	return l
}

// moving starts a reassignment, which the metadata does not show yet.
func (l *Layout) moving(partition int32, to ...int32) *Layout {
	from := l.partition(idOf("a", partition)).Replicas
	l.reassigning[idOf("a", partition)] = admin.Reassignment{
		Placement: admin.Placement{Topic: "a", Partition: partition,
			Replicas: slices.Concat(to, admin.Without(from, to))},
		Adding: admin.Without(to, from), Removing: admin.Without(from, to)}
	return l
}

func (l *Layout) mustPlan(t *testing.T, drained kafka.BrokerID) *Plan {
	t.Helper()
	l.Sizes = sizesOf(l.dirs)
	l.Limits = Limits{High: 85, Low: 75}.above(l.meanUsage(drained))
	plan, err := l.Plan(Goal{Drained: drained})
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func targets(p *Plan) (all []string) {
	for _, m := range p.Moves {
		all = append(all, fmt.Sprintf("%d:%v", m.Partition, slices.Sorted(slices.Values(m.To))))
	}
	return all
}

func expect(t *testing.T, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func expectPart(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("%v lacks %q", got, want)
	}
}

func TestPlansWithDeadBrokers(t *testing.T) {
	l := layoutOf(2, [][]int32{{1, 3}, {1, 2, 3}, {3}, {1, 4}, {1, 2, 3}}...).moving(4, 1, 2)
	for drained, want := range map[kafka.BrokerID]string{
		3:              "[0:[1 2] 1:[1 2] 4:[1 2]]",
		kafka.NoBroker: "[0:[1 2] 1:[1 2] 3:[1 2] 4:[1 2]]",
	} {
		plan := l.mustPlan(t, drained)
		expect(t, targets(plan), want)
		expect(t, plan.Leaderless, "[a-2]")
		expect(t, plan.Reduced, "[a-1 (3 to 2)]")
		expect(t, plan.Brokers[2].After.Replicas, "1")
	}
}

func TestDrainKeepsTheReplicaOfARestartingBroker(t *testing.T) {
	l := layoutOf(3, []int32{4, 1, 2})
	l.Registered = kadm.BrokerDetails{{NodeID: 4}}
	expect(t, targets(l.mustPlan(t, 2)), "[0:[1 3 4]]")
}

func TestPlanKeepsTheReplicationFactorWithStaleMetadata(t *testing.T) {
	l := layoutOf(3, []int32{1, 2}).moving(0, 1, 3)
	expect(t, targets(l.mustPlan(t, 2)), "[0:[1 3]]")
	expect(t, targets(l.mustPlan(t, 3)), "[0:[1 2]]")
}

func TestResumedDrainCountsRemainingBytes(t *testing.T) {
	l := layoutOf(2, []int32{1}).moving(0, 2)
	l.store(2, 0, gib-700)
	m := l.mustPlan(t, 1).Moves[0]
	expect(t, []any{m.From, m.Reason, m.Inherited, l.Sizes.Remaining(m)}, "[[1] resumed true 700]")
}

func TestHealerKeepsItsMoveUnlessTheTargetIsDrained(t *testing.T) {
	l := layoutOf(3, []int32{1, 4}).moving(0, 1, 2)
	l.Healing = &healing.Status{Running: []healing.Move{
		{Topic: "a", To: []kafka.BrokerID{1, 2}, Reason: placement.ForReplication}}}
	for drained, want := range map[kafka.BrokerID]string{
		kafka.NoBroker: "[true false []]", 4: "[true false []]", 2: "[false false [a-0]]",
	} {
		moves := l.mustPlan(t, drained).Moves
		submitted := NewExecution(moves, 1).Advance(l.Assignments, start)
		expect(t, []any{moves[0].ByHealer, moves[0].Inherited, submitted}, want)
	}
}

// A command that inherits a move removes the operator's throttle at its end.
func TestMoveThatTheHealerHasJustEndedIsNotInherited(t *testing.T) {
	l := layoutOf(3, []int32{1}).moving(0, 2)
	for from, want := range map[kafka.BrokerID]string{1: "false", 3: "true"} {
		l.Healing = &healing.Status{Recent: []healing.Move{
			{Topic: "a", From: []kafka.BrokerID{from}, To: []kafka.BrokerID{2}}}}
		expect(t, l.mustPlan(t, 1).Moves[0].Inherited, want)
	}
}

func TestOnlyAControllerWithAHealerAcceptsACordonedBroker(t *testing.T) {
	l := layoutOf(4, []int32{1, 2}, []int32{1, 2}, []int32{2})
	l.editDir(2, func(d *kadm.DescribedLogDir) { d.IsCordoned = true })
	expect(t, targets(l.mustPlan(t, 1)), "[0:[3 4] 1:[3 4]]")
	expect(t, targets(l.mustPlan(t, kafka.NoBroker)), "[]")
	l.Healing = &healing.Status{ExcludedBrokers: []kafka.BrokerID{4}}
	expect(t, targets(l.mustPlan(t, 1)), "[0:[2 3] 1:[2 3]]")
}

func TestOnlyADrainMovesExcludedTopics(t *testing.T) {
	l := layoutOf(2, []int32{1}, []int32{1})
	l.Healing = &healing.Status{ExcludedTopics: []string{"a*"}}
	plan := l.mustPlan(t, kafka.NoBroker)
	expect(t, plan.Moves, "[]")
	expectPart(t, plan.Notes, "include --topic 'a*'")
	expect(t, targets(l.mustPlan(t, 1)), "[0:[2] 1:[2]]")
}

func TestEquallyFullDisksStillBalanceAndDrain(t *testing.T) {
	l := layoutOf(2, []int32{1}, []int32{1}).fill(90, 90)
	for drained, want := range map[kafka.BrokerID]string{kafka.NoBroker: "1", 1: "2"} {
		plan := l.mustPlan(t, drained)
		expect(t, len(plan.Moves), want)
		expect(t, plan.Obstacles, "[]")
	}
}

func TestLackOfSpaceIsReportedAndLowersNoReplicationFactor(t *testing.T) {
	l := layoutOf(2, slices.Repeat([][]int32{{1}}, 10)...).fill(90, 90)
	expectPart(t, l.mustPlan(t, kafka.NoBroker).Obstacles, "up to 93%, which was raised")
	plan := l.mustPlan(t, 1)
	expect(t, []int{len(plan.Moves), len(plan.Unplaced), len(plan.Reduced)}, "[3 7 0]")
	expectPart(t, plan.Obstacles, "disk capacity limits this plan")
}

func TestBalanceWarnsOfABrokerThatMayReturn(t *testing.T) {
	l := layoutOf(2, []int32{1, 3})
	l.Registered = kadm.BrokerDetails{{NodeID: 3}}
	expectPart(t, l.mustPlan(t, kafka.NoBroker).Risks, "broker 3 as permanently lost and take 1 ")
	l.Healing = &healing.Status{Absences: []healing.Absence{{Broker: 3, RemainingMs: 9000}}}
	expectPart(t, l.mustPlan(t, kafka.NoBroker).Risks, "delay runs for another 9 s")
	expect(t, l.mustPlan(t, 3).Risks, "[]")
	l.Healing.Absences[0].RemainingMs = 0
	expect(t, l.mustPlan(t, kafka.NoBroker).Risks, "[]")
}

func TestBalanceDoesNotWaitForTheHealingDelay(t *testing.T) {
	l := layoutOf(2, []int32{1, 3}, []int32{1, 2, 3})
	l.Registered = kadm.BrokerDetails{{NodeID: 3}}
	l.Healing = &healing.Status{Absences: []healing.Absence{{Broker: 3, RemainingMs: 9000}}}
	plan := l.mustPlan(t, kafka.NoBroker)
	expect(t, targets(plan), "[0:[1 2] 1:[1 2]]")
	expect(t, plan.Reduced, "[a-1 (3 to 2)]")
}

func TestDrainWarnsOfFewerRacks(t *testing.T) {
	l := layoutOf(4, []int32{1, 3})
	for i, rack := range []string{"a", "a", "b", "b"} {
		l.Metadata.Brokers[i].Rack = &rack
	}
	expect(t, l.mustPlan(t, 3).Risks, "[]")
	expectPart(t, l.fill(50, 50, 50, 90).mustPlan(t, 3).Risks, "racks for 1 partition: a-0")
}

func TestMoveNamesTheDirectoryThatHasCapacity(t *testing.T) {
	l := layoutOf(2, []int32{1})
	expect(t, l.mustPlan(t, 1).Moves[0].dirs, "map[]")
	l.dirs.DescribedAllLogDirs[2]["/e"] = kadm.DescribedLogDir{Broker: 2, Dir: "/e",
		TotalBytes: 10 * gib, UsableBytes: 9 * gib}
	expect(t, l.fill(50, 85).mustPlan(t, 1).Moves[0].dirs, "map[2:/e]")
}

func TestOnlyEndingADrainOpensItsBroker(t *testing.T) {
	l := layoutOf(4, slices.Repeat([][]int32{{1}}, 3)...)
	l.Healing = &healing.Status{DrainedBrokers: []kafka.BrokerID{2, 3, 5},
		ExcludedBrokers: []kafka.BrokerID{3}}
	expect(t, targets(l.mustPlan(t, 1)), "[0:[4] 1:[4] 2:[4]]")
	expect(t, l.Refillable(), "[2]")
	drained := l.Assignments
	l.Assignments = l.WithoutDrains(l.Refillable())
	plan := l.mustPlan(t, kafka.NoBroker)
	expect(t, []bool{plan.IsOutdated(l.Assignments), plan.IsOutdated(drained)}, "[false true]")
}
