package journal_test

import (
	"errors"
	"math"
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

func TestWithin(t *testing.T) {
	for _, c := range []struct{ memory, commit, staged int }{
		{math.MaxInt, 4 << 20, 64 << 20}, {8<<20 + 5, 2 << 20, 8<<20 + 5}, {1, 1 << 20, 2 << 20},
	} {
		got := journal.Options{}.Within(c.memory)
		if got.CommitBytes != c.commit || got.StagedBytesMax != int64(c.staged) {
			t.Errorf("got %+v, want %+v", got, c)
		}
	}
}

func TestEntryOverTheStagingLimitIsStagedAlone(t *testing.T) {
	const large = 5 * env.BlockSize
	loop, staged := task.NewLoop(0), false
	run(loop, 400_000, func(tt *task.Task) {
		j, err := startWith(tt, disktest.New(), loop, func(r journal.Run) journal.Options {
			return journal.Options{Run: r, FileBytes: 1 << 18, CommitBytes: env.BlockSize}.Within(1)
		})
		if err != nil {
			t.Fatal(err)
		}
		log := &counter{stateBytes: 100}
		log.writer = j.NewWriter(logOf(0), log)
		log.append(100)
		if err := j.Ready(4 + large); !errors.Is(err, journal.ErrCongested) {
			t.Errorf("Ready after another entry: %v", err)
		}
		if staged = j.AwaitReady(tt, 4+large, kafka.Never) == nil; staged {
			log.append(large)
		}
	})
	if !staged {
		t.Error("the large entry was never admitted")
	}
}
