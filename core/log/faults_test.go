package log_test

import (
	"errors"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// A full disk fails only the append. It leaves no partial batch, the log stays online, and the next
// append continues at the log end offset.
func TestFullDiskFailsOnlyTheAppend(t *testing.T) {
	for _, kind := range []string{"write", "create"} {
		t.Run(kind, func(t *testing.T) { testFullDisk(t, kind) })
	}
}

// If the disk cannot reserve space, ReserveSpace tries a write instead. It fails only if that write
// does, and leaves the file empty.
func TestReserveSpaceWithoutReservation(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		for _, want := range []error{nil, env.ErrNoSpace, nil} {
			segment := ""
			disk.Before = func(op disktest.Op) error {
				if op.Kind == "reserve" {
					segment = op.Name
					return env.ErrNoSpace
				}
				if op.Kind == "write" {
					return want
				}
				return nil
			}
			if err := l.ReserveSpace(3000); !errors.Is(err, want) || l.Failed() != nil {
				t.Fatalf("ReserveSpace: %v, want %v; the log's failure: %v", err, want, l.Failed())
			}
			file, err := disk.Open(segment)
			if err != nil || file.Size() != 0 {
				t.Fatalf("%s is not empty: %v", segment, err)
			}
			file.Close()
		}
	})
}

func testFullDisk(t *testing.T, kind string) {
	disk := disktest.New()
	var want []string
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		full := false
		disk.Before = func(op disktest.Op) error {
			fails := op.Kind == kind || kind == "write" && op.Kind == "reserve"
			if full && fails && strings.HasPrefix(op.Name, "orders") {
				return env.ErrNoSpace
			}
			return nil
		}
		rejected := 0
		for i := range 60 {
			full = i/10%2 == 1
			if err := n.home.Journal.AwaitReady(tt, 4000, kafka.Never); err != nil {
				t.Fatal(err)
			}
			b := records(2, 1500, kafka.Timestamp(i))
			end := l.LogEndOffset()
			_, code, err := l.Append(b, 0)
			if err == nil {
				want = append(want, string(b))
				continue
			}
			rejected++
			if !errors.Is(err, env.ErrNoSpace) || code != kafka.None || l.LogEndOffset() != end {
				t.Fatalf("append: %v, %v, the log ends at %d", code, err, l.LogEndOffset())
			}
		}
		full = false
		if rejected == 0 || l.Failed() != nil {
			t.Fatalf("%d refused, failed: %v", rejected, l.Failed())
		}
		checkContents(t, tt, l, want)
		if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
			t.Fatal(err)
		}
	})
	disk = disk.PowerLoss(func(n int) int { return n - 1 })
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		checkContents(t, tt, l, want)
	})
}

// Reads and lookups return the right batches whichever index byte is corrupt.
func TestCorruptIndexIsNotTrusted(t *testing.T) {
	for _, kind := range []string{"index", "timeindex"} {
		t.Run(kind, func(t *testing.T) { testCorruptIndex(t, "orders-0/00000000000000000000."+kind) })
	}
}

func testCorruptIndex(t *testing.T, name string) {
	config := log.DefaultConfig()
	config.IndexIntervalBytes = 2000
	var want []string
	written := disktest.New()
	withLog(t, written, config, func(tt *task.Task, n *node, l *log.Log) {
		for i := range 30 {
			b := records(1, 1000, kafka.Timestamp(i))
			mustAppend(t, l, b, 0)
			want = append(want, string(b))
		}
		if err := n.close(tt, l); err != nil {
			t.Fatal(err)
		}
	})
	size, err := written.Bytes(name)
	if err != nil || len(size) < 24 {
		t.Fatalf("an index of %d bytes, %v", len(size), err)
	}
	for position := range 24 {
		disk := written.Kill()
		if err := disk.Corrupt(name, kafka.Position(position)); err != nil {
			t.Fatal(err)
		}
		withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
			checkContents(t, tt, l, want)
			for i := range kafka.Offset(30) {
				r, err := l.ReadCold(tt, i, 30, 1, true)
				if err != nil || r.BaseOffset != i {
					t.Fatalf("byte %d: read at %d: %+v, %v", position, i, r, err)
				}
				if r, err = l.ReadCold(tt, i, 30, 5000, true); err != nil || r.Length == 0 {
					t.Fatalf("byte %d: read more at %d: %+v, %v", position, i, r, err)
				}
				found, err := l.OffsetForTimestamp(tt, kafka.Timestamp(i), 30)
				if err != nil || found.Offset != i {
					t.Fatalf("byte %d: from time %d on: %+v, %v", position, i, found, err)
				}
			}
		})
	}
}

// Recovery on a full disk cannot write the last index entries. Lookups and reads in the opened log
// still return the right batches.
func TestRecoveryWithoutSpaceForIndex(t *testing.T) {
	disk := disktest.New()
	var want []string
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		for i := range 40 {
			b := records(1, 1000, kafka.Timestamp(i))
			mustAppend(t, l, b, 0)
			want = append(want, string(b))
		}
		if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
			t.Fatal(err)
		}
	})
	disk = disk.PowerLoss(func(int) int { return 0 })
	rejected := 0
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && strings.HasSuffix(op.Name, "index") {
			rejected++
			return env.ErrNoSpace
		}
		return nil
	}
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		if rejected == 0 {
			t.Error("recovery wrote no index")
		}
		for i := range 40 {
			found, err := l.OffsetForTimestamp(tt, kafka.Timestamp(i), l.LogEndOffset())
			if err != nil || found.Offset != kafka.Offset(i) {
				t.Fatalf("from time %d on: %+v, %v", i, found, err)
			}
		}
		checkContents(t, tt, l, want)
	})
}

// A disk error other than a full disk takes the log directory offline. Unflushed appends are never
// flushed, even if later disk operations succeed.
func TestIOErrorTakesDirectoryOffline(t *testing.T) {
	for _, kind := range []string{"write", "through", "sync", "syncdir"} {
		t.Run(kind, func(t *testing.T) {
			disk := disktest.New()
			withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
				failures := 0
				disk.Before = func(op disktest.Op) error {
					if op.Kind == kind && failures == 0 {
						failures++
						return env.ErrIO
					}
					return nil
				}
				flushed := kafka.Offset(-1)
				for l.Failed() == nil {
					if _, _, err := l.Append(records(1, 3000, 1), 0); err != nil {
						_ = n.home.Journal.AwaitReady(tt, 3000, kafka.Never)
					}
					tt.Yield()
				}
				flushed = l.FlushedEndOffset()
				for range 20 {
					_, _, err := l.Append(records(1, 3000, 1), 0)
					if !errors.Is(err, env.ErrIO) {
						t.Fatalf("append after the failure: %v", err)
					}
					tt.Yield()
				}
				if l.FlushedEndOffset() != flushed {
					t.Error("flushedEndOffset has moved after the failure")
				}
				if err := l.AwaitFlushed(tt, flushed+1, kafka.Never); !errors.Is(err, env.ErrIO) {
					t.Errorf("await: %v", err)
				}
				if err := l.Close(tt); !errors.Is(err, env.ErrIO) {
					t.Errorf("close: %v", err)
				}
			})
		})
	}
}

// A read that runs out of resources fails, but the log stays online.
func TestReadWithoutDescriptors(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 40)
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "read" {
				return env.ErrNoSpace
			}
			return nil
		}
		if _, err := l.Read(0, 40, 3000, true); !errors.Is(err, env.ErrNoSpace) {
			t.Errorf("read: %v", err)
		}
		disk.Before = nil
		if r, err := l.Read(0, 40, 3000, true); err != nil || r.Length == 0 || l.Failed() != nil {
			t.Errorf("a later read: %+v, %v, %v", r, err, l.Failed())
		}
	})
}

// recoveryTest is a change to the files while the node is down.
type recoveryTest struct {
	name    string
	crash   bool // the node crashes instead of shutting down cleanly
	corrupt func(disk *disktest.Disk) error
	failed  string // expected in the log's error
	boot    string // expected in Recover's error
}

func recoveryTests() []recoveryTest {
	const first, last = "orders-0/00000000000000000000", "orders-0/00000000000000000064"
	remove := func(name string) func(*disktest.Disk) error {
		return func(disk *disktest.Disk) error { return disk.Remove(name) }
	}
	cut := func(name string, size int64) func(*disktest.Disk) error {
		return func(disk *disktest.Disk) error {
			f, err := disk.Open(name)
			if err != nil {
				return err
			}
			return f.Truncate(size)
		}
	}
	grow := func(name string) func(*disktest.Disk) error {
		return func(disk *disktest.Disk) error {
			f, err := disk.Open(name)
			if err != nil {
				return err
			}
			return f.WriteAt([]byte("rubbish behind the end"), kafka.Position(f.Size()))
		}
	}
	return []recoveryTest{
		{name: "nothing", corrupt: func(*disktest.Disk) error { return nil }},
		{name: "index removed", corrupt: remove(first + ".index")},
		{name: "time index removed", corrupt: remove(first + ".timeindex")},
		{name: "index of the active segment removed", corrupt: remove(last + ".index")},
		{name: "index truncated", corrupt: cut(first+".index", 9)},
		{name: "time index grown", corrupt: grow(first + ".timeindex")},
		{name: "index removed before a crash", crash: true, corrupt: remove(first + ".index")},
		{name: "trailing garbage", corrupt: grow(last + ".log")},
		{name: "trailing garbage after a crash", crash: true, corrupt: grow(last + ".log")},
		{name: "saved States corrupt", corrupt: func(disk *disktest.Disk) error {
			return disk.Corrupt("odradek.log-states", 100)
		}},
		{name: "snapshot removed", corrupt: remove(last + ".snapshot")},
		{name: "epochs removed", corrupt: remove("orders-0/leader-epoch-checkpoint")},
		{name: "closed segment short", corrupt: cut(first+".log", 15_000),
			failed: first + ".log has 15000 bytes, "},
		{name: "short last segment", corrupt: cut(last+".log", 10), failed: last + ".log has 10 bytes, "},
		{name: "last segment removed", corrupt: remove(last + ".log"), failed: last + ".log is missing"},
		{name: "closed segment short, with replay", crash: true, corrupt: cut(first+".log", 15_000),
			boot: "repair the directory, or move it away"},
		{name: "base removed", crash: true, corrupt: remove("journal/base"),
			boot: "but journal/base is missing"},
	}
}

func TestRecoveryMatrix(t *testing.T) {
	for _, test := range recoveryTests() {
		t.Run(test.name, func(t *testing.T) { testRecovery(t, test) })
	}
}

func testRecovery(t *testing.T, test recoveryTest) {
	disk := disktest.New()
	var want []string
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 50 {
			if i == 45 {
				// The later batches are durable only in the journal.
				if err := l.Checkpoint(tt); err != nil {
					t.Fatal(err)
				}
			}
			b := records(2, 560, kafka.Timestamp(1000+i))
			mustAppend(t, l, b, 0)
			want = append(want, string(b))
			if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
				t.Fatal(err)
			}
		}
		if !test.crash {
			if err := n.close(tt, l); err != nil {
				t.Fatal(err)
			}
		}
	})
	disk = disk.Kill()
	if err := test.corrupt(disk); err != nil {
		t.Fatal(err)
	}
	loop := task.NewLoop(0)
	drive(loop, 0, func(tt *task.Task) {
		n, err := boot(tt, disk, smallJournal())
		if test.boot != "" {
			if err == nil || !strings.Contains(err.Error(), test.boot) {
				t.Errorf("boot: %v, want %s", err, test.boot)
			}
			return
		}
		if err != nil {
			t.Error(err)
			return
		}
		l, err := n.openOne(tt, 0, tiny())
		if err != nil {
			t.Error(err)
			return
		}
		checkRecovered(t, tt, l, test, want)
	})
	loop.Close()
}

func checkRecovered(t *testing.T, tt *task.Task, l *log.Log, test recoveryTest, want []string) {
	t.Helper()
	if test.failed == "" {
		checkContents(t, tt, l, want)
		found, err := l.OffsetForTimestamp(tt, 1020, l.LogEndOffset())
		if err != nil || found.Offset != 40 {
			t.Errorf("timestamp 1020 is at %+v, %v", found, err)
		}
		return
	}
	if !errors.Is(l.Failed(), log.ErrCorrupt) || !strings.Contains(l.Failed().Error(), test.failed) {
		t.Fatalf("failed: %v, want %s", l.Failed(), test.failed)
	}
	if _, err := l.Read(0, 10, 1000, true); !errors.Is(err, log.ErrCorrupt) {
		t.Errorf("read: %v", err)
	}
	if _, _, err := l.Append(records(1, 100, 1), 0); !errors.Is(err, log.ErrCorrupt) {
		t.Errorf("append: %v", err)
	}
	if l.LogEndOffset() != 100 {
		t.Errorf("the log ends at %d", l.LogEndOffset())
	}
}

// Recovery scans a log without a State, such as one from Apache Kafka.
func TestLogWithoutJournal(t *testing.T) {
	const last = "orders-0/00000000000000000064.log"
	tests := []struct {
		name   string
		harm   func(disk *disktest.Disk) error
		end    kafka.Offset
		failed string
	}{
		{"intact", func(*disktest.Disk) error { return nil }, 100, ""},
		{"torn at its end", func(disk *disktest.Disk) error {
			return errors.Join(disk.Remove(shutdownMarker), disk.Corrupt(last, 17*623+100))
		}, 98, ""},
		{"corrupt at its end after a clean shutdown", func(disk *disktest.Disk) error {
			return disk.Corrupt(last, 17*623+100)
		}, 0, "the shutdown was clean"},
		{"corrupt below its recovery point", func(disk *disktest.Disk) error {
			return disk.Corrupt(last, 3*623+100)
		}, 0, last + " at 1869"},
		{"corrupt before the last segment", func(disk *disktest.Disk) error {
			return disk.Corrupt("orders-0/00000000000000000000.log", 500)
		}, 0, "orders-0/00000000000000000000.log at 0"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := foreign(t)
			if err := test.harm(disk); err != nil {
				t.Fatal(err)
			}
			withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
				if test.failed != "" {
					if l.Failed() == nil || !strings.Contains(l.Failed().Error(), test.failed) {
						t.Fatalf("failed: %v", l.Failed())
					}
					return
				}
				if _, err := contents(tt, l); err != nil || l.LogEndOffset() != test.end {
					t.Fatalf("ends at %d, %v", l.LogEndOffset(), err)
				}
				if epoch := l.EpochAt(60); epoch != 3 {
					t.Errorf("epoch at 60 is %d", epoch)
				}
			})
		})
	}
}

// foreign returns a log directory without a journal, whose recovery point is 90.
func foreign(t *testing.T) *disktest.Disk {
	t.Helper()
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 50 {
			mustAppend(t, l, records(2, 560, kafka.Timestamp(1000+i)), kafka.LeaderEpoch(i/10))
			if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
				t.Fatal(err)
			}
		}
		if err := n.close(tt, l); err != nil {
			t.Fatal(err)
		}
	})
	removeJournal(t, disk)
	put(t, disk, "recovery-point-offset-checkpoint", []byte("0\n1\norders 0 90\n"))
	return disk.Kill()
}

// After a failed fsync, the kernel drops the dirty pages and a second fsync succeeds. A checkpoint
// that retried would release the journal's copy of records that the segment lacks.
func TestAFailedSyncOfASegmentIsNotRetried(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, records(1, 100, 1), 0)
		flush(t, tt, l)
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "sync" && strings.HasSuffix(op.Name, ".log") {
				disk.Before = nil
				return env.ErrIO
			}
			return nil
		}
		if err := l.Checkpoint(tt); !errors.Is(err, env.ErrIO) {
			t.Errorf("the checkpoint returns %v, want an I/O error", err)
		}
	})
}

// An abort marker takes one offset even if its transaction index cannot be written. Source:
// KAFKA-7866.
func TestAnAbortMarkerDoesNotDependOnItsIndex(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		b := batch.NewBuilder().Transactional().Producer(7, 0, 0)
		b.Append(1, nil, []byte("aborted"))
		mustAppend(t, l, b.Build(), 0)
		disk.Before = func(op disktest.Op) error {
			if strings.HasSuffix(op.Name, ".txnindex") {
				return env.ErrNoSpace
			}
			return nil
		}
		mustAppend(t, l, batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, 7, 0, 1), 0)
		disk.Before = nil
		mustAppend(t, l, records(1, 100, 1), 0)
		if batches, err := contents(tt, l); err != nil || len(batches) != 3 {
			t.Errorf("read %d of 3 batches: %v", len(batches), err)
		}
	})
}
