//go:build !linux || portable

package diskio

import (
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// The portable backend watches no descriptor and does not distinguish cold pages.

func wakeWatchers(*Disk) {}

func evict(*File) {}

func TestSyncDirWaitsForADescriptor(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		suite.NoError(t, d.MakeDir("topic-0"))
		var limit unix.Rlimit
		suite.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
		suite.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: limit.Max}))
		restored := false
		tk.Loop().Spawn("restore the limit", func(tk *task.Task) {
			tk.Sleep(3 * descriptorBackoff)
			suite.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit))
			restored = true
		})
		if err := d.SyncDir(tk, "topic-0"); err != nil || !restored {
			t.Errorf("SyncDir returned %v; a descriptor was available: %v", err, restored)
		}
	})
}

func TestDescriptorLimitIsNotChanged(t *testing.T) {
	var before, after unix.Rlimit
	suite.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &before))
	limit, err := RaiseDescriptorLimit()
	suite.NoError(t, err, unix.Getrlimit(unix.RLIMIT_NOFILE, &after))
	if after != before || limit == 0 || limit > after.Cur {
		t.Errorf("limit %+v became %+v, reported as %d", before, after, limit)
	}
}
