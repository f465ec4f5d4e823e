package disk_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/disk"
)

// afterCrash returns what a crash would leave of the file "a", and overwrites that in the copy.
func (l *fixture) afterCrash(crash func(*disk.Disk)) (text string) {
	image := always(l.t, 1)
	image.node.Kill()
	image.node.Disk().Borrow(l.node.Disk())
	crash(image.node.Disk())
	image.do(func(t *task.Task, d env.Disk) {
		text = string(content(t, d, "a"))
		f := open(d, "a")
		suite.MustSucceed(f.WriteAt([]byte("bad"), 0))
		suite.MustSucceed(f.Sync(t))
	})
	image.end()
	return text
}

func TestACopyCrashesAtEachStepWithoutChangingItsSource(t *testing.T) {
	l := always(t, 1)
	var got []string
	l.do(func(t *task.Task, d env.Disk) {
		f := createDurable(t, d, "a", "old")
		l.node.Disk().OnStep = func(s disk.Step) {
			got = append(got, fmt.Sprintf("%s %s %s: %s %s %s", s.Moment, s.Verb, s.Name,
				l.afterCrash((*disk.Disk).Kill), l.afterCrash((*disk.Disk).PowerLoss),
				l.afterCrash((*disk.Disk).LoseUnsynced)))
		}
		suite.MustSucceed(f.WriteAt([]byte("new"), 0))
		suite.MustSucceed(f.Sync(t))
	})
	want := []string{"after write a: new new old", "before sync a: new new old",
		"amid sync a: new new old", "after sync a: new new new"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	l.end()
}

func TestADirectorySyncCoversNoLaterChange(t *testing.T) {
	l := always(t, 1)
	l.node.Disk().FixLatency(time.Second)
	l.start(func(t *task.Task, d env.Disk) {
		suite.MustSucceed(d.MakeDir("early"))
		suite.MustSucceed(d.SyncDir(t, ""))
		suite.MustSucceed(d.MakeDir("late"))
	})
	l.do(func(t *task.Task, d env.Disk) {
		t.Sleep(time.Second / 2)
		suite.MustSucceed(d.SyncDir(t, ""))
	})
	l.node.Kill()
	l.node.Disk().LoseUnsynced()
	if got := l.node.Disk().Names(""); !slices.Equal(got, []string{"early"}) {
		t.Errorf("a power loss has left %q", got)
	}
	l.end()
}
