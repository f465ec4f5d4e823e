package log_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// bufferModel holds the batches that a property test has appended to its logs, one record each.
type bufferModel struct {
	*rapid.T
	task    *task.Task
	disk    *disktest.Disk
	logs    []*log.Log
	batches [][]string
}

func (m *bufferModel) append(i int) {
	size := rapid.SampledFrom([]int{20, 300, 3000, 20_000}).Draw(m.T, "size")
	b := records(1, size, kafka.Timestamp(len(m.batches[i])))
	if err := m.logs[i].AwaitReady(m.task, len(b), kafka.Never); err != nil {
		m.Fatal(err)
	}
	if _, code, err := m.logs[i].Append(b, 0); code != kafka.None || err != nil {
		m.Fatal(code, err)
	}
	m.batches[i] = append(m.batches[i], string(b))
}

// readBuffered checks one read near the end of a log, and reports whether the buffer served it.
func (m *bufferModel) readBuffered(i int) bool {
	end := len(m.batches[i])
	offset := max(end-rapid.IntRange(0, 3).Draw(m.T, "lag"), 0)
	upTo := kafka.Offset(end - rapid.IntRange(0, 1).Draw(m.T, "uncommitted"))
	maxBytes := rapid.IntRange(0, 7000).Draw(m.T, "max bytes")
	r, ok := m.logs[i].ReadBuffered(kafka.Offset(offset), upTo, maxBytes, true)
	if !ok {
		return false
	}
	copied := r.AppendBuffered(nil)
	want := strings.Join(m.batches[i][offset:r.NextOffset], "")
	withinLimits := r.NextOffset <= upTo && (len(copied) <= maxBytes || int(r.NextOffset) == offset+1)
	if string(copied) != want || r.Length != int64(len(want)) || !withinLimits {
		m.Fatalf("a read of log %d at %d returns %+v and %d bytes", i, offset, r, len(copied))
	}
	return true
}

// unwrittenBytes returns how much the segment files lack. It fails unless they are a prefix.
func (m *bufferModel) unwrittenBytes() (total int) {
	for i, l := range m.logs {
		written, err := m.disk.Bytes(l.Dir() + "/00000000000000000000.log")
		all := strings.Join(m.batches[i], "")
		if err != nil || !strings.HasPrefix(all, string(written)) {
			m.Fatalf("the file of log %d is not a prefix of its batches: %v", i, err)
		}
		total += len(all) - len(written)
	}
	return total
}

// Whatever the order of appends, reads and pauses, the buffer stays within its limit, readers get
// the appended bytes, and a crash loses nothing that was flushed.
func TestWriteBufferProperty(t *testing.T) {
	suite.QuickChecks(t, 20)
	served := 0
	rapid.Check(t, func(rt *rapid.T) {
		m := &bufferModel{T: rt, disk: disktest.New(), batches: make([][]string, 4)}
		limit := rapid.SampledFrom([]int{1, 500, 8000, 1 << 20}).Draw(rt, "limit")
		withNode(t, m.disk, func(tt *task.Task, n *node) {
			n.home.SetChunkBytes(rapid.IntRange(400, 8000).Draw(rt, "chunk"))
			n.home.LimitBuffer(limit)
			if rapid.Bool().Draw(rt, "high load") {
				n.home.DelayAllWrites()
			}
			logs, err := n.openAll(tt, len(m.batches), log.DefaultConfig())
			suite.NoError(t, err)
			m.task, m.logs = tt, logs
			for range rapid.IntRange(1, 60).Draw(rt, "steps") {
				i := rapid.IntRange(0, len(logs)-1).Draw(rt, "log")
				m.append(i)
				if m.readBuffered(i) {
					served++
				}
				tt.Sleep(time.Duration(rapid.IntRange(0, 300).Draw(rt, "ms")) * time.Millisecond)
				if held := m.unwrittenBytes(); held > limit {
					rt.Fatalf("%d bytes are buffered", held)
				}
			}
			for _, l := range logs {
				flush(t, tt, l)
			}
			killed := m.disk.Kill()
			tt.Sleep(1001 * time.Millisecond)
			if held := m.unwrittenBytes(); held > 0 {
				rt.Fatalf("%d bytes are buffered after a second", held)
			}
			m.disk = killed
		})
		withNode(t, m.disk, func(tt *task.Task, n *node) {
			logs, err := n.openAll(tt, len(m.batches), log.DefaultConfig())
			suite.NoError(t, err)
			for i, l := range logs {
				checkContents(t, tt, l, m.batches[i])
			}
		})
	})
	if served == 0 {
		t.Error("no read was served from the buffer")
	}
}

// An expired batch that a full disk rejects stays readable, and is written later. A failing device
// takes the log offline. The journal has the batch in both cases.
func TestFailedWriteOfExpiredBatch(t *testing.T) {
	for _, failure := range []error{env.ErrNoSpace, env.ErrIO} {
		disk, b := disktest.New(), records(1, 100, 1)
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			n.home.DelayAllWrites()
			mustAppend(t, l, b, 0)
			other, err := disk.Open(firstSegment)
			suite.NoError(t, err)
			suite.NoError(t, other.Truncate(0)) // which cancels the reservation
			disk.Before = func(op disktest.Op) error {
				if op.Kind == "write" && strings.HasSuffix(op.Name, ".log") {
					return failure
				}
				return nil
			}
			tt.Sleep(2 * time.Second)
			r, _ := l.ReadBuffered(0, 1, 1000, true)
			writes := segmentWrites(disk)
			tt.Sleep(time.Second)
			if errors.Is(failure, env.ErrIO) != (l.Failed() != nil) {
				t.Errorf("after %v, the log's error is %v", failure, l.Failed())
			}
			if l.Failed() == nil && (r.Length != int64(len(b)) || *writes != 1) {
				t.Errorf("%d bytes were readable, and %d writes followed", r.Length, *writes)
			}
		})
		withLog(t, disk.Kill(), log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			checkContents(t, tt, l, []string{string(b)})
		})
	}
}

// The first appends of each second reach their files within the turn. Later ones share a write.
func TestLowLoadIsWrittenPromptly(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		writes := segmentWrites(disk)
		for i := range 300 {
			mustAppend(t, l, records(1, 20, 1), 0)
			if flush(t, tt, l); i < 100 {
				tt.Sleep(time.Millisecond)
			}
			if i == 99 && *writes != 100 {
				t.Errorf("%d writes for the first 100 appends", *writes)
			}
		}
		if *writes > 110 { // checkpoints add a few
			t.Errorf("%d writes for 300 appends", *writes)
		}
	})
}

// withBufferedBatches runs body on a log that has one batch in its file, and two that are durable
// only in the journal.
func withBufferedBatches(t *testing.T, disk *disktest.Disk,
	body func(tt *task.Task, l *log.Log)) (batches []string) {
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 3 {
			b := records(1, 100, kafka.Timestamp(i))
			mustAppend(t, l, b, 0)
			batches = append(batches, string(b))
			tt.Sleep(time.Millisecond)
			n.home.DelayAllWrites()
		}
		if written, _ := disk.Bytes(firstSegment); string(written) != batches[0] {
			t.Fatalf("the segment has %d bytes", len(written))
		}
		body(tt, l)
	})
	return batches
}

func TestReadOfOlderBatchesWritesNothing(t *testing.T) {
	disk := disktest.New()
	withBufferedBatches(t, disk, func(_ *task.Task, l *log.Log) {
		writes := segmentWrites(disk)
		if r, err := l.Read(0, 3, 1, true); err != nil || r.NextOffset != 1 || *writes != 0 {
			t.Errorf("the read returns %+v, %v after %d writes", r, err, *writes)
		}
	})
}

// A stray has the buffered batches, even if the disk hangs when it is set aside.
func TestSetAsideWaitsForBufferedBatches(t *testing.T) {
	disk, stray := disktest.New(), ""
	batches := withBufferedBatches(t, disk, func(tt *task.Task, l *log.Log) {
		other, err := disk.Open(firstSegment)
		suite.NoError(t, err)
		suite.NoError(t, other.Truncate(other.Size())) // which cancels the reservation
		hungUntil := tt.Now().Plus(3 * time.Second)
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "write" && tt.Now() < hungUntil {
				return env.ErrHung
			}
			return nil
		}
		stray, err = l.SetAside(tt)
		suite.NoError(t, err)
	})
	kept, err := disk.Bytes(stray + "/00000000000000000000.log")
	if err != nil || string(kept) != strings.Join(batches, "") {
		t.Errorf("the stray has %d bytes: %v", len(kept), err)
	}
}

// withReturnedDirectory kills a node with buffered batches, and starts it twice without their
// directory. It calls between after each of those runs, and then puts the directory back.
func withReturnedDirectory(t *testing.T, between func(*disktest.Disk)) (*disktest.Disk, []string) {
	disk := disktest.New()
	batches := withBufferedBatches(t, disk, func(*task.Task, *log.Log) {})
	disk = disk.Kill()
	suite.NoError(t, disk.Rename("orders-0", "elsewhere"))
	for range 2 {
		withNode(t, disk, func(*task.Task, *node) {})
		disk = disk.Kill()
		between(disk)
	}
	suite.NoError(t, disk.Rename("elsewhere", "orders-0"))
	return disk, batches
}

func tailFile() string { return "odradek.tail." + partition(0).Topic.String() + "-0" }

// The directory is complete when it returns, even if the log's State has been deleted meanwhile.
func TestBufferedBatchesSurviveAMissingDirectory(t *testing.T) {
	for _, keepsState := range []bool{true, false} {
		disk, batches := withReturnedDirectory(t, func(disk *disktest.Disk) {
			if !keepsState {
				removeJournal(t, disk)
			}
		})
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			checkContents(t, tt, l, batches)
		})
		if _, err := disk.Bytes(tailFile()); !errors.Is(err, env.ErrNotExist) {
			t.Errorf("the tail file is left: %v", err)
		}
	}
}

func TestCorruptTailFileKeepsItsLogOffline(t *testing.T) {
	disk, _ := withReturnedDirectory(t, func(*disktest.Disk) {})
	file, err := disk.Open(tailFile())
	suite.NoError(t, err)
	suite.NoError(t, file.Truncate(file.Size()-1))
	withNode(t, disk, func(_ *task.Task, n *node) {
		l, _ := n.recovered.Find(partition(0))
		if !errors.Is(l.Err, log.ErrCorrupt) || !strings.Contains(l.Err.Error(), tailFile()) {
			t.Errorf("the log's error is %v", l.Err)
		}
	})
}
