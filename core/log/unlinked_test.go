package log_test

import (
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/task"
)

// detach deletes or replaces the active segment's file while the log is open.
func (f *filesTest) detach(how string) {
	disk, name := f.node.disk, secondSegment+".log"
	switch how {
	case "deleted":
		f.must(disk.Remove(name))
	case "replaced":
		contents, err := disk.Bytes(name)
		f.must(err)
		f.must(env.ReplaceFile(f.task, disk, name, "copy", contents))
	case "directory deleted":
		removeDirectory(f.T, disk, "orders-0")
	}
	f.must(disk.SyncDir(f.task, ""))
}

func TestDetachedSegmentIsRestored(t *testing.T) {
	for _, how := range []string{"deleted", "replaced", "directory deleted"} {
		for _, by := range []string{"scrub", "scrub during appends", "shutdown"} {
			f := &filesTest{T: t, name: how + ", " + by}
			disk := f.run(disktest.New(), func() {
				f.fill()
				f.check() // opens every segment
				f.detach(how)
				f.node.home.DelayAllWrites()
				f.append(3)
				if by == "shutdown" {
					f.must(f.node.close(f.task, f.log))
				} else {
					f.scrubAndAppend(by != "scrub")
				}
				if f.node.home.Rebuilt().Segments == 0 {
					t.Errorf("%s: no segment counts as rebuilt", f.name)
				}
			})
			f.run(disk, f.check)
		}
	}
}

func (f *filesTest) scrubAndAppend(concurrently bool) {
	scrub := f.log.NewScrub(0)
	f.task.Loop().Spawn("scrub", func(t *task.Task) {
		for !scrub.Done() {
			if _, err := scrub.Step(t, 500); err != nil {
				f.Errorf("%s: %v", f.name, err)
			}
		}
	})
	for !scrub.Done() {
		if f.task.Yield(); concurrently && len(f.batches) < 2*filesBatches {
			f.append(1)
		}
	}
	f.append(3)
	f.checkpoint()
}

func TestFailedRestoreTakesLogOffline(t *testing.T) {
	f := &filesTest{T: t}
	f.run(disktest.New(), func() {
		f.fill()
		f.detach("deleted")
		f.node.disk.Before = func(op disktest.Op) error {
			if strings.HasSuffix(op.Name, ".log.tmp") && op.Kind == "write" {
				return env.ErrNoSpace
			}
			return nil
		}
		if _, err := f.log.NewScrub(0).Step(f.task, 500); err != nil || f.log.Failed() == nil {
			t.Errorf("the log still accepts appends: %v", err)
		}
	})
}
