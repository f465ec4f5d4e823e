package journal_test

import (
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// checkpointsPerCommit appends to 100 logs in turn, and returns the number of checkpoints after
// each commit. It fails if checkpoints continue once the appends have stopped.
func checkpointsPerCommit(t *testing.T, spreadLogs int) (counts []int) {
	loop := task.NewLoop(0)
	defer loop.Close()
	options := func(run journal.Run) journal.Options {
		return journal.Options{Run: run, FileBytes: 512 * env.BlockSize,
			CommitBytes: 4 * env.BlockSize, SpreadLogs: spreadLogs}
	}
	run(loop, 0, func(tt *task.Task) {
		j, err := startWith(tt, disktest.New(), loop, options)
		suite.NoError(t, err)
		logs := make([]counter, 100)
		for i := range logs {
			logs[i].writer = j.NewWriter(logOf(i), &logs[i])
		}
		for n := range 2500 {
			before := j.Stats().Syncs
			suite.NoError(t, j.AwaitReady(tt, 15_000, kafka.Never))
			logs[n%len(logs)].append(15_000)
			tt.Sleep(time.Millisecond)
			counts = append(counts, int(j.Stats().Syncs-before))
		}
		before := j.Stats().Syncs
		tt.Sleep(time.Hour)
		if idle := j.Stats().Syncs - before; idle > 0 {
			t.Errorf("%d checkpoints in an idle journal", idle)
		}
	})
	return counts
}

func TestCheckpointsOfManyLogsAreSpread(t *testing.T) {
	sum := func(counts []int) (total int) {
		for _, count := range counts {
			total += count
		}
		return total
	}
	burst, spread := checkpointsPerCommit(t, 101), checkpointsPerCommit(t, 100)
	if most := slices.Max(burst); most < 90 {
		t.Errorf("below SpreadLogs, at most %d checkpoints follow a commit", most)
	}
	if most := slices.Max(spread); most > 10 {
		t.Errorf("%d checkpoints follow one commit", most)
	}
	if 3*sum(spread) > 2*sum(burst) {
		t.Errorf("%d spread checkpoints, and %d in bursts", sum(spread), sum(burst))
	}
}
