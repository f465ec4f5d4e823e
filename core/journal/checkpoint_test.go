package journal_test

import (
	"testing"
	"time"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

// slowCounter is a counter on a slow disk.
type slowCounter struct{ counter }

const slowSync = 500 * time.Millisecond

func (c *slowCounter) Checkpoint(t *task.Task) error {
	t.Sleep(slowSync)
	return c.counter.Checkpoint(t)
}

func TestOverdueReleaseOverlapsCheckpoints(t *testing.T) {
	const entryBytes = 1000
	loop := task.NewLoop(0)
	defer loop.Close()
	logs := make([]slowCounter, 24)
	var longest time.Duration
	run(loop, 0, func(tt *task.Task) {
		j, err := start(tt, disktest.New(), loop)
		if err != nil {
			panic(err)
		}
		for i := range logs {
			logs[i].writer = j.NewWriter(logOf(i), &logs[i])
		}
		for n := range 2000 {
			began := tt.Now()
			if err := j.AwaitReady(tt, 4+entryBytes, kafka.Never); err != nil {
				panic(err)
			}
			longest = max(longest, tt.Now().Since(began))
			logs[n%len(logs)].append(entryBytes)
		}
	})
	if syncs := int(longest / slowSync); syncs == 0 || syncs > len(logs)/2 {
		t.Errorf("an append waited for %d consecutive syncs of %d logs", syncs, len(logs))
	}
}
