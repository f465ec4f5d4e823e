package log_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// A log whose directory was lost stays missing across restarts, because recreating it would hide
// the data loss.
func TestMissingLogStaysMissing(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 100, 1), 0)
		if err := l.AwaitFlushed(tt, 3, kafka.Never); err != nil {
			t.Error(err)
		}
		if err := n.close(tt, l); err != nil {
			t.Error(err)
		}
	})
	disk = disk.Kill()
	removeDirectory(t, disk, "orders-0")
	for start := range 3 {
		withNode(t, disk, func(tt *task.Task, n *node) {
			if want := []kafka.TopicPartition{partition(0)}; !slices.Equal(n.recovered.Missing, want) {
				t.Errorf("start %d: missing are %v, want %v", start, n.recovered.Missing, want)
			}
			if err := n.close(tt); err != nil {
				t.Error(err)
			}
		})
		disk = disk.Kill()
	}
}

// If a log is deleted and recreated, and the new directory is lost, recovery reports the log as
// missing. It must not take the deleted log's leftover directory as a sign that the new log was
// deleted too.
func TestLeftoverDoesNotHideMissingLog(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		err := l.Remove(tt)
		if err == nil {
			_, err = log.Create(tt, n.home, "orders", partition(0), log.DefaultConfig())
		}
		if err != nil {
			t.Error(err)
		}
	})
	disk = disk.Kill()
	removeDirectory(t, disk, "orders-0")
	withNode(t, disk, func(_ *task.Task, n *node) {
		if found := n.recovered; len(found.Leftovers) != 1 || len(found.Missing) != 1 {
			t.Errorf("left over are %v, missing %v: want one of each", found.Leftovers, found.Missing)
		}
	})
}

// unlistable is a disk on which one directory cannot be listed.
type unlistable struct {
	*disktest.Disk
	dir string
}

func (d unlistable) List(name string) ([]env.Entry, error) {
	if name == d.dir {
		return nil, env.ErrIO
	}
	return d.Disk.List(name)
}

// Regression test (simulation seed 13430, 3 nodes): recovery gave two leftover directories the same
// name, and the second removal stopped the node.
func TestUnlistableLeftoverNameIsNotReused(t *testing.T) {
	disk := unlistable{disktest.New(), "orders-0.unfinished0-delete"}
	if err := errors.Join(disk.MakeDir("orders-0"), disk.MakeDir(disk.dir)); err != nil {
		t.Fatal(err)
	}
	loop := task.NewLoop(0)
	defer loop.Close()
	drive(loop, 0, func(tt *task.Task) {
		if _, err := log.Recover(tt, disk, 0); !errors.Is(err, env.ErrIO) {
			t.Errorf("%v, want the error of the disk", err)
		}
	})
}

func TestLeftoverNameIsShortened(t *testing.T) {
	disk, topic := disktest.New(), strings.Repeat("o", kafka.TopicNameMax)
	if err := disk.MakeDir(topic + "-12"); err != nil {
		t.Fatal(err)
	}
	withNode(t, disk, func(_ *task.Task, n *node) {
		const end = "-12.unfinished0-delete"
		want := []string{topic[:env.NameBytesMax-len(end)] + end}
		if !slices.Equal(n.recovered.Leftovers, want) {
			t.Errorf("left over are %v, want %v", n.recovered.Leftovers, want)
		}
	})
}

// After a failed startup, the node shuts the log directory down before it knows which logs are
// missing. That shutdown must preserve the recovery point of a log whose own directory is absent.
func TestCheckpointOfMissingLogIsPreserved(t *testing.T) {
	disk := disktest.New()
	const name, text = "recovery-point-offset-checkpoint", "0\n2\ntopic 1 9\norders 3 7\n"
	file, err := disk.Create(name)
	if err == nil {
		err = file.WriteAt([]byte(text), 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		withNode(t, disk, func(tt *task.Task, n *node) {
			if at := n.recovered.RecoveryPoint("orders", 3); at != 7 {
				t.Errorf("the recovery point is %d, want 7", at)
			}
			if err := n.home.Journal.Close(tt); err != nil {
				t.Error(err)
			}
			if err := log.PutAway(tt, n.disk, n.home.Journal.Run(), 7, n.recovered.Left(nil)); err != nil {
				t.Error(err)
			}
		})
		disk = disk.Kill()
	}
}

// A partition directory with an unreadable topic ID does not block a new topic of that name. The
// directory is renamed with the suffix -stray, and keeps its files.
func TestCreateRenamesStray(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 100, 1), 0)
		if err := n.close(tt, l); err != nil {
			t.Error(err)
		}
	})
	disk = disk.Kill()
	if err := disk.Corrupt("orders-0/partition.metadata", 0); err != nil {
		t.Fatal(err)
	}
	withNode(t, disk, func(tt *task.Task, n *node) {
		other := kafka.TopicPartition{Topic: kafka.TopicID{8}}
		l, err := log.Create(tt, n.home, "orders", other, tiny())
		if err != nil {
			t.Fatal(err)
		}
		mustAppend(t, l, records(1, 10, 1), 0)
		entries, err := disk.List("")
		if err != nil {
			t.Fatal(err)
		}
		stray := slices.IndexFunc(entries, func(e env.Entry) bool {
			return strings.HasPrefix(e.Name, "orders-0.") && strings.HasSuffix(e.Name, "-stray")
		})
		if stray < 0 {
			t.Fatalf("the old directory is gone: %v", entries)
		}
		kept, err := disk.Bytes(entries[stray].Name + "/00000000000000000000.log")
		if err != nil || len(kept) == 0 {
			t.Errorf("the old directory has %d bytes: %v", len(kept), err)
		}
	})
}

func removeDirectory(t *testing.T, disk *disktest.Disk, dir string) {
	t.Helper()
	entries, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if err := disk.Remove(dir + "/" + strings.TrimPrefix(entry.Name, dir+"/")); err != nil {
			t.Fatal(err)
		}
	}
	if err := disk.Remove(dir); err != nil {
		t.Fatal(err)
	}
}

// A malformed checkpoint fails the startup on a directory from Kafka, but not on one with a
// journal.
func TestMalformedCheckpoint(t *testing.T) {
	for _, name := range []string{"recovery-point-offset-checkpoint", "log-start-offset-checkpoint"} {
		disk := disktest.New()
		corrupt := func() {
			_ = disk.Remove(name) // it may not exist
			file, err := disk.Create(name)
			if err != nil {
				t.Fatal(err)
			}
			if err := file.WriteAt([]byte("not a checkpoint"), 0); err != nil {
				t.Fatal(err)
			}
		}
		recovered := func() (err error) {
			drive(task.NewLoop(0), 0, func(tt *task.Task) { _, err = log.Recover(tt, disk, 0) })
			return err
		}
		corrupt()
		if err := recovered(); !errors.Is(err, log.ErrTextFile) {
			t.Errorf("%s without a journal: %v", name, err)
		}
		_ = disk.Remove(name)
		withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
			mustAppend(t, l, records(1, 100, 1), 0)
			if err := l.AwaitFlushed(tt, 1, kafka.Never); err != nil {
				t.Error(err)
			}
		})
		corrupt()
		if err := recovered(); err != nil {
			t.Errorf("%s with a journal: %v", name, err)
		}
	}
}

func TestUnneededMalformedCheckpointIsIgnored(t *testing.T) {
	expectIgnored := func(disk *disktest.Disk, name string) {
		put(t, disk, name, []byte("not a checkpoint"))
		drive(task.NewLoop(0), 0, func(tt *task.Task) {
			found, err := log.Recover(tt, disk, 0)
			if err != nil || len(found.Ignored) != 1 {
				t.Errorf("%s is not ignored: %v", name, err)
			}
		})
	}
	expectIgnored(kafkaDirectory(t), "cleaner-offset-checkpoint")
	for _, name := range []string{"recovery-point-offset-checkpoint", "log-start-offset-checkpoint"} {
		empty := disktest.New()
		withNode(t, empty, func(*task.Task, *node) {})
		expectIgnored(empty, name)
		put(t, empty, "odradek.scrub-0", []byte("a file that is named like a partition"))
		if err := empty.MakeDir(log.DirName(kafka.MetadataTopic, 0)); err != nil {
			t.Fatal(err)
		}
		expectIgnored(empty, name)
	}
}

// Recovered.FromKafka keeps its value if a startup crashes after Begin, but before journal.Need has
// recorded that this node serves the directory.
func TestCrashedStartupKeepsFromKafka(t *testing.T) {
	ours, kafkas := disktest.New(), kafkaDirectory(t)
	withLog(t, ours, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		if err := n.close(tt, l); err != nil {
			t.Error(err)
		}
	})
	put(t, kafkas, "orders-0/00000000000000000000.log", records(1, 100, 1))
	put(t, kafkas, "recovery-point-offset-checkpoint", []byte("0\n1\norders 0 1\n"))
	for _, disk := range []*disktest.Disk{ours, kafkas} {
		for start := range 3 {
			drive(task.NewLoop(0), 0, func(tt *task.Task) {
				found, err := log.Recover(tt, disk, 0)
				if err == nil {
					_, err = found.Begin(tt, disk, 1, 1)
				}
				if err != nil {
					t.Error(err)
				} else if want := disk == kafkas; found.FromKafka != want {
					t.Errorf("startup %d: FromKafka is %v, want %v", start, found.FromKafka, want)
				}
			})
		}
	}
}

// A log that was missing at startup and has been re-replicated is present after a clean shutdown.
func TestARecreatedLogIsNoLongerMissing(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 100, 1), 0)
		flush(t, tt, l)
		suite.NoError(t, n.close(tt, l))
	})
	disk = disk.Kill()
	removeDirectory(t, disk, "orders-0")
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(5, 100, 1), 0)
		flush(t, tt, l)
		suite.NoError(t, l.Close(tt))
		recreated, _ := l.Left()
		suite.NoError(t, n.home.Journal.Close(tt))
		left := []log.Left{recreated}
		left = append(left, n.recovered.LeftMissing(left)...)
		suite.NoError(t, log.PutAway(tt, disk, n.home.Journal.Run(), 7, left))
	})
	withLog(t, disk.Kill(), tiny(), func(_ *task.Task, _ *node, l *log.Log) {
		if l.Failed() != nil || l.LogEndOffset() != 5 {
			t.Errorf("the log ends at %d, want 5: %v", l.LogEndOffset(), l.Failed())
		}
	})
}
