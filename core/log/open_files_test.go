package log_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// scarceDisk records the peak of open log files, and can be out of descriptors or inodes.
type scarceDisk struct {
	*disktest.Disk
	peak int
	// exhausted, if set, reports whether a call fails for lack of descriptors.
	exhausted func() bool
	noInodes  bool
}

func (d *scarceDisk) open() int {
	return len(slices.DeleteFunc(d.Handles(), func(name string) bool {
		return !strings.HasPrefix(name, "orders")
	}))
}

func (d *scarceDisk) take(name string, open func(string) (env.File, error)) (env.File, error) {
	if d.exhausted != nil && d.exhausted() {
		return nil, env.ErrNoDescriptors
	}
	defer func() { d.peak = max(d.peak, d.open()) }()
	return open(name)
}

func (d *scarceDisk) Open(name string) (env.File, error)   { return d.take(name, d.Disk.Open) }
func (d *scarceDisk) Create(name string) (env.File, error) { return d.take(name, d.Disk.Create) }
func (d *scarceDisk) OutOfInodes() bool                    { return d.noInodes }

func (d *scarceDisk) List(dir string) ([]env.Entry, error) {
	if d.exhausted != nil && d.exhausted() {
		return nil, env.ErrNoDescriptors
	}
	return d.Disk.List(dir)
}

func (d *scarceDisk) checkPeak(t *testing.T, what string, limit int) {
	t.Helper()
	if d.peak > limit {
		t.Errorf("%s had %d files open, want at most %d", what, d.peak, limit)
	}
	d.peak = 0
}

// limit replaces the node's Home by one that keeps at most limit files open.
func (n *node) limit(limit int) *scarceDisk {
	disk := &scarceDisk{Disk: n.disk}
	n.home = log.NewHome(&env.World{Disk: disk, Loop: n.loop, Clock: n.clock,
		Random: &counterRandom{}, OnWorker: runInline}, n.home.Journal)
	n.home.LimitFiles(limit)
	return disk
}

// appendWaiting appends a batch and retries on congestion, as the Produce handler does.
func appendWaiting(t *testing.T, tt *task.Task, l *log.Log, size int) {
	t.Helper()
	b := records(1, size, 1000)
	for {
		_, _, err := l.Append(b, 0)
		if !errors.Is(err, journal.ErrCongested) {
			suite.NoError(t, err)
			return
		}
		suite.NoError(t, l.AwaitReady(tt, len(b), kafka.Never))
	}
}

func writeToMany(t *testing.T, tt *task.Task, n *node, count int) []*log.Log {
	logs, err := n.openAll(tt, count, tiny())
	suite.NoError(t, err)
	for _, l := range logs {
		appendWaiting(t, tt, l, 100)
	}
	flush(t, tt, logs[count-1])
	return logs
}

func TestReadersAndWritersShareOneBound(t *testing.T) {
	const limit = 8
	withNode(t, disktest.New(), func(tt *task.Task, n *node) {
		disk := n.limit(limit)
		logs := writeToMany(t, tt, n, 60)
		disk.checkPeak(t, "one writer", 2*limit)
		n.disk.Cold = true
		task.Each(tt, "client", 4*len(logs), 4*len(logs), func(tt *task.Task, i int) {
			var err error
			switch l := logs[i/4]; i % 4 {
			case 0:
				_, err = l.ReadCold(tt, 0, 1, 1000, true)
			case 1:
				_, err = l.Verify(tt, 0, 1000)
			case 2:
				_, err = l.OffsetForTimestamp(tt, 1000, 1)
			case 3:
				appendWaiting(t, tt, l, 100)
			}
			suite.NoError(t, err)
		})
		disk.checkPeak(t, "concurrent clients", 2*limit)
		suite.NoError(t, n.close(tt, logs...))
	})
}

// A caller that retries until Append stops reporting congestion would otherwise never yield.
func TestBatchTooLargeForTheJournalWaitsForADescriptor(t *testing.T) {
	withNode(t, disktest.New(), func(tt *task.Task, n *node) {
		n.limit(8)
		logs := writeToMany(t, tt, n, 60)
		size := int(smallJournal().FileBytes)
		congested := 0
		for _, l := range logs {
			if errors.Is(l.Ready(size), journal.ErrCongested) {
				congested++
				_ = l.AwaitReady(tt, size, kafka.Never) // it reports that the batch is too large
			}
			if err := l.Ready(size); !errors.Is(err, journal.ErrTooLarge) {
				t.Errorf("after the wait: %v", err)
				break
			}
			appendWaiting(t, tt, l, 100)
		}
		if congested == 0 {
			t.Error("no log lacked a descriptor")
		}
		suite.NoError(t, n.close(tt, logs...))
	})
}

func TestOnlyBusyLogsAreReportedAsTooMany(t *testing.T) {
	const limit = 8
	for _, c := range []struct {
		name string
		// Each round writes to that many logs, reads the others if scan is set, and pauses.
		written int
		scan    bool
		pause   time.Duration
		want    []int
	}{
		{name: "busy logs above the limit", written: limit + 1, pause: time.Second,
			want: []int{limit + 1}},
		{name: "busy logs beside idle ones", written: limit, pause: time.Second},
		{name: "busy logs beside a scan", written: limit, scan: true, pause: time.Second},
		{name: "rarely written logs", written: 5 * limit, pause: time.Minute},
	} {
		withNode(t, disktest.New(), func(tt *task.Task, n *node) {
			n.limit(limit)
			var got []int
			n.home.OnTooFewFiles = func(busyLogs, _ int) { got = append(got, busyLogs) }
			logs := writeToMany(t, tt, n, 5*limit)
			tt.Sleep(time.Minute)
			for range 35 {
				for i, l := range logs {
					if i < c.written {
						appendWaiting(t, tt, l, 100)
						appendWaiting(t, tt, l, 100)
					} else if c.scan {
						_, err := l.ReadCold(tt, 0, 1, 1000, true)
						suite.NoError(t, err)
					}
				}
				tt.Sleep(c.pause)
			}
			if !slices.Equal(slices.Compact(got), c.want) {
				t.Errorf("%s: reported %v, want %v", c.name, got, c.want)
			}
			suite.NoError(t, n.close(tt, logs...))
		})
	}
}

func TestPausedResponsesHoldHalfOfTheFiles(t *testing.T) {
	const limit = 8
	withNode(t, disktest.New(), func(tt *task.Task, n *node) {
		disk := n.limit(limit)
		logs := writeToMany(t, tt, n, 30)
		lend := func(logs []*log.Log) (pinned []env.File) {
			for _, l := range logs {
				r, err := l.ReadCold(tt, 0, 1, 1000, true)
				if suite.NoError(t, err); r.Lend() {
					r.File.Pin()
					pinned = append(pinned, r.File)
				}
			}
			tt.Sleep(time.Millisecond)
			return pinned
		}
		pinned := lend(logs)
		if len(pinned) != limit/2 {
			t.Fatalf("%d files were lent", len(pinned))
		}
		suite.NoError(t, logs[0].Close(tt)) // a closed file keeps its descriptor while it is pinned
		if more := lend(logs[limit/2:]); len(more) > 0 {
			t.Errorf("%d further files were lent", len(more))
		}
		pinned[0].Unpin()
		pinned[1].Unpin()
		if more := lend(logs[limit/2:]); len(more) != 2 {
			t.Errorf("%d files were lent after 2 were returned", len(more))
		}
		disk.checkPeak(t, "the node", 2*limit)
	})
}

func TestManySegmentsAreCompactedAndRecoveredWithinTheBound(t *testing.T) {
	const limit, generations = 16, 60
	for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
		config, disk := compacted(), disktest.New()
		config.FileDeleteDelayMs, config.FlushPolicy = 60_000, policy
		withNode(t, disk, func(tt *task.Task, n *node) {
			scarce := n.limit(limit)
			l, err := n.openOne(tt, 0, config)
			suite.NoError(t, err)
			for range generations {
				suite.NoError(t, l.AwaitReady(tt, 4000, kafka.Never))
				fillCompacted(t, tt, l, 1)
				suite.NoError(t, l.Checkpoint(tt))
			}
			mustClean(t, tt, n, l)
			scarce.checkPeak(t, "compaction", 2*limit)
			fillCompacted(t, tt, l, 3)
			disk = disk.Kill()
		})
		for _, journaled := range []bool{true, false} {
			scarce := &scarceDisk{Disk: disk.Kill()}
			if !journaled {
				removeJournal(t, scarce.Disk)
			}
			drive(task.NewLoop(0), 0, func(tt *task.Task) {
				found, err := log.Recover(tt, scarce, limit)
				if suite.NoError(t, err); found.Logs[0].Err != nil ||
					found.Logs[0].LogEndOffset() != 3*(generations+3) {
					t.Errorf("recovered up to %d: %v", found.Logs[0].LogEndOffset(), found.Logs[0].Err)
				}
			})
			scarce.checkPeak(t, "recovery", limit)
		}
	}
}

// Running out of descriptors briefly never fails a log. Each iteration fails three consecutive
// calls that need a descriptor, starting one call later than the previous iteration.
func TestRunningOutOfDescriptorsIsTransient(t *testing.T) {
	for first, calls := 0, 1; first < calls; first++ {
		withNode(t, disktest.New(), func(tt *task.Task, n *node) {
			disk := n.limit(2)
			logs, err := n.openAll(tt, 2, compacted())
			suite.NoError(t, err)
			l := logs[0]
			for range 12 {
				appendWaiting(t, tt, l, 700)
			}
			flush(t, tt, l)
			calls, disk.exhausted = 0, func() bool { calls++; return calls > first && calls <= first+3 }
			suite.NoError(t, l.Truncate(tt, 9))
			_, err = newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
			if errors.Is(err, log.ErrUncleanable) || err != nil && !errors.Is(err, env.ErrNoSpace) {
				t.Errorf("call %d: %v", first, err)
			}
			for scrub := l.NewScrub(0); !scrub.Done(); {
				_, err := scrub.Step(tt, 1000)
				suite.NoError(t, err)
			}
			suite.NoError(t, logs[1].Remove(tt))
			tt.Sleep(time.Second)
			suite.NoError(t, l.Close(tt))
			if err := n.home.Journal.Failed(); err != nil || len(l.Corruptions()) > 0 {
				t.Errorf("call %d: %v, %v", first, err, l.Corruptions())
			}
		})
	}
}

func TestAppendsDoNotUseReservedInodes(t *testing.T) {
	withNode(t, disktest.New(), func(tt *task.Task, n *node) {
		disk := n.limit(0)
		written := writeToMany(t, tt, n, 1)[0]
		disk.noInodes = true
		n.disk.Before = func(op disktest.Op) error {
			if (op.Kind == "create" || op.Kind == "mkdir") && strings.HasPrefix(op.Name, "orders") {
				t.Errorf("unexpected operation: %v", op)
			}
			return nil
		}
		deferred, err := log.CreateDeferred(tt, n.home, "orders", partition(1), tiny())
		suite.NoError(t, err)
		_, createErr := log.Create(tt, n.home, "orders", partition(2), tiny())
		_, _, firstErr := deferred.Append(records(1, 100, 1000), 0)
		_, _, rollErr := written.Append(records(1, int(tiny().SegmentBytes)-100, 1000), 0)
		for _, err := range []error{createErr, firstErr, rollErr} {
			if !errors.Is(err, env.ErrNoInodes) {
				t.Errorf("got %v, want ErrNoInodes", err)
			}
		}
		offsets, err := log.Create(tt, n.home, kafka.ConsumerOffsetsTopic, partition(3), tiny())
		suite.NoError(t, err)
		suite.NoError(t, errors.Join(written.Close(tt), deferred.Close(tt), offsets.Close(tt)))
		if _, ok := written.Left(); ok {
			t.Error("a log without its leader epochs allows a clean shutdown")
		}
	})
}

// A pass yields while files are being closed, even before a segment that an earlier pass has
// emptied. The log may be closed meanwhile.
func TestCloseDuringCompactionOfEmptySegments(t *testing.T) {
	for turns := range 40 {
		withNode(t, disktest.New(), func(tt *task.Task, n *node) {
			n.limit(1)
			l, err := n.openOne(tt, 0, compacted())
			suite.NoError(t, err)
			fill := func() {
				for range 12 {
					suite.NoError(t, l.AwaitReady(tt, 4000, kafka.Never))
					mustAppend(t, l, keyed(1000, "a=1"), 0)
				}
				flush(t, tt, l)
				suite.NoError(t, l.Checkpoint(tt))
			}
			fill()
			mustClean(t, tt, n, l)
			fill()
			cleaner := n.loop.Spawn("cleaner", func(tt *task.Task) {
				_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
				if err != nil && !errors.Is(err, log.ErrInterrupted) {
					t.Errorf("after %d turns: %v", turns, err)
				}
			})
			for range turns {
				tt.Yield()
			}
			suite.NoError(t, l.Close(tt))
			for cleaner.Alive() {
				tt.Sleep(time.Millisecond)
			}
		})
	}
}
