package disk_test

import (
	"testing"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/fault"
)

func TestTrimCommitsOnlyOldDirectoryOperations(t *testing.T) {
	lostRecent := false
	for seed := range uint64(seedsMax) {
		l := always(t, seed, fault.DiskLostEntries)
		device := l.node.Disk()
		l.do(func(on *task.Task, d env.Disk) {
			createDurable(on, d, "old", "text").Close()
			createDurable(on, d, "recent", "text").Close()
			suite.MustSucceed(d.Remove("old"))
			device.Trim()
			suite.MustSucceed(d.Remove("recent"))
			device.Trim()
		})
		l.node.PowerLoss()
		if _, found := device.Contents("old"); found {
			t.Errorf("seed %d: the old removal was lost", seed)
		}
		text, found := device.Contents("recent")
		if found && string(text) != "text" {
			t.Errorf("seed %d: the file reappeared with %q", seed, text)
		}
		lostRecent = lostRecent || found
		l.end()
	}
	if !lostRecent {
		t.Error("the recent removal was never lost")
	}
}
