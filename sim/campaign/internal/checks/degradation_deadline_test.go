package checks

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// idleDeadlines returns the deadlines of a run in which nothing has happened for a second.
func idleDeadlines() *deadlines {
	r := &harness.Run{World: sim.New(sim.Config{Seed: 1}), Shape: &shape.Shape{}}
	r.Cluster = &harness.Cluster{}
	r.Shape.Journal.FileBytes = 1 << 20
	r.World.RunFor(time.Second)
	return &deadlines{run: r}
}

// allowance returns the extra time for a request that has taken 300 ms.
func allowance(d *deadlines) time.Duration {
	return d.due(kmsg.NewPtrFindCoordinatorRequest(), 300*time.Millisecond) - harness.LatencyMax
}

func TestReplicasCreatedDuringARequestExtendItsDeadline(t *testing.T) {
	d := idleDeadlines()
	d.roleChanges = []kafka.Instant{at(600), at(900), at(900)}
	if got := allowance(d); got != 2*timePerRoleChange {
		t.Errorf("allows %v, want the time for two replicas", got)
	}
}

func TestAnUnfinishedJournalWaitExtendsADeadline(t *testing.T) {
	d := idleDeadlines()
	loop := task.NewLoop(0)
	d.loops = map[shardID]*task.Loop{{}: loop}
	var before, during time.Duration
	loop.Spawn("append", func(on *task.Task) {
		disk := disktest.New()
		found, err := log.Recover(on, disk, 0)
		suite.NoError(t, err)
		options := journal.Options{FileBytes: 32 * env.BlockSize, CommitBytes: 4 * env.BlockSize}
		options.Run, err = found.Begin(on, disk, 1, 1)
		suite.NoError(t, err)
		j, err := journal.Open(on, disk, loop, 0, options)
		suite.NoError(t, err)
		before = allowance(d)
		loop.Spawn("respond", func(*task.Task) { during = allowance(d) })
		for j.Ready(env.BlockSize) == nil {
			j.Append(journal.Entry{Kind: journal.LogStart, Data: make([]byte, env.BlockSize)})
		}
		suite.NoError(t, j.AwaitReady(on, env.BlockSize, kafka.Never))
	})
	for loop.Turn(0) {
	}
	loop.Close()
	if after := allowance(d); before != 0 || during != harness.LatencyMax || after != 0 {
		t.Errorf("allows %v before the wait, %v during it and %v after it", before, during, after)
	}
}

func TestOnlyAWideFetchInSmallSlicesGetsMuchTimeToYield(t *testing.T) {
	for _, c := range []struct{ partitions, sliceWork, turns int }{
		{10, task.SliceWork, 0},
		{10, 2, 40},
		{10_000, task.SliceWork, 80},
		{10_000, 2, 40_000},
	} {
		request := &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{
			{Partitions: make([]kmsg.FetchRequestTopicPartition, c.partitions)}}}
		if got := yielding(request, c.sliceWork); got != time.Duration(c.turns)*timePerTurn {
			t.Errorf("%+v: allows %v", c, got)
		}
	}
}
