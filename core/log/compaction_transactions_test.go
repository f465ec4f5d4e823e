package log_test

import (
	"fmt"
	"maps"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"

	"pgregory.net/rapid"
)

// committedModel has the latest committed value of each key, and the records of the open
// transactions.
type committedModel struct {
	committed map[string]versioned
	open      map[kafka.ProducerID][]versionedKey
	// decided has every committed value, by offset.
	decided map[kafka.Offset]string
}

type versioned struct {
	offset kafka.Offset
	value  string
}

type versionedKey struct {
	key string
	versioned
}

func (m *committedModel) commit(list []versionedKey) {
	for _, one := range list {
		m.decided[one.offset] = one.value
		if old, ok := m.committed[one.key]; !ok || old.offset < one.offset {
			m.committed[one.key] = one.versioned
		}
	}
}

// After any sequence of compactions and restarts, a read_committed consumer finds the latest
// committed value of each key, and never an aborted one.
//
//soak:random
func TestCompactionKeepsCommittedRecords(t *testing.T) {
	suite.QuickChecks(t, 15)
	dropped := 0
	rapid.Check(t, func(t *rapid.T) {
		m := &committedModel{committed: map[string]versioned{}, decided: map[kafka.Offset]string{},
			open: map[kafka.ProducerID][]versionedKey{}}
		disk := disktest.New()
		for range rapid.IntRange(1, 4).Draw(t, "runs") {
			ops := rapid.SliceOfN(rapid.IntRange(0, 1<<20), 5, 60).Draw(t, "ops")
			end := rapid.SampledFrom([]string{"close", "kill", "without journal"}).Draw(t, "end")
			loop := task.NewLoop(0)
			drive(loop, 0, func(tt *task.Task) {
				n, err := boot(tt, disk, smallJournal())
				if err != nil {
					t.Fatal(err)
				}
				l, err := n.openOne(tt, 0, compacted())
				if err != nil {
					t.Fatal(err)
				}
				m.check(t, tt, l)
				for _, op := range ops {
					dropped += m.step(t, tt, n, l, op)
				}
				m.check(t, tt, l)
				if end != "kill" {
					err = n.close(tt, l)
				} else {
					err = l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never)
				}
				if err != nil {
					t.Fatal(err)
				}
			})
			disk = disk.Kill()
			loop.Close()
			if end == "without journal" {
				removeStates(t, disk)
			}
		}
	})
	if dropped == 0 && suite.Long() { // a few fresh cases can drop nothing
		t.Error("no pass dropped anything")
	}
}

// removeStates removes the saved States after a clean shutdown, which leaves a directory like
// Kafka's.
func removeStates(t *rapid.T, disk *disktest.Disk) {
	if err := disk.Remove("odradek.log-states"); err != nil {
		t.Fatal(err)
	}
}

// step runs one operation, and returns the number of bytes that compaction has freed.
func (m *committedModel) step(t *rapid.T, tt *task.Task, n *node, l *log.Log, op int) int {
	id := transactional + kafka.ProducerID(op/16%3)
	switch kind := op % 16; {
	case kind < 9:
		key, value := fmt.Sprint("k", op/64%6), fmt.Sprint(op)
		built := batch.NewBuilder().Transactional().Producer(id, 0, kafka.NoSequence)
		built.Append(n.clock.wall, []byte(key), append([]byte(value+" "), make([]byte, 300)...))
		offset := m.append(t, tt, l, built.Build())
		m.open[id] = append(m.open[id], versionedKey{key, versioned{offset, value}})
	case kind < 13:
		ending := batch.Commit
		if op/64%2 == 0 {
			ending = batch.Abort
		} else {
			m.commit(m.open[id])
		}
		delete(m.open, id)
		m.append(t, tt, l, batch.BuildMarker(ending, batch.TransactionMarker{}, id, 0, n.clock.wall))
	case kind < 14:
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
	case kind < 15:
		n.clock.wall += 24 * 3600 * 1000
	default:
		size := l.SizeBytes()
		d := l.Dirt(n.clock.wall, l.LastStableOffset(l.FlushedEndOffset()))
		if !d.Due() {
			return 0
		}
		if _, err := newCleaner(n).Clean(tt, l, d, noHold); err != nil {
			t.Fatal(err)
		}
		m.check(t, tt, l)
		return int(size - l.SizeBytes())
	}
	return 0
}

func (m *committedModel) append(
	t *rapid.T, tt *task.Task, l *log.Log, b batch.Batch,
) kafka.Offset {
	b.SetBaseOffset(l.LogEndOffset())
	err := l.AppendFetched(b)
	if err == nil {
		err = l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never)
	}
	if err != nil {
		t.Fatal(err)
	}
	return b.BaseOffset()
}

// check reads the log as a read_committed consumer does, up to the last stable offset.
func (m *committedModel) check(t *rapid.T, tt *task.Task, l *log.Log) {
	stable := l.LastStableOffset(l.FlushedEndOffset())
	aborted, err := l.AbortedTransactions(tt, nil, l.LogStartOffset(), stable)
	if err != nil {
		t.Fatal(err)
	}
	batches, err := contents(tt, l)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]versioned{}
	for _, b := range batches {
		if b.IsControl() || b.BaseOffset() >= stable || isAborted(aborted, b) {
			continue
		}
		records := b.Records(batch.Limits{})
		for records.Next() {
			r, value := records.Record(), ""
			if _, err := fmt.Sscan(string(r.Value), &value); err != nil {
				t.Fatal(err)
			}
			if m.decided[b.Offset(r)] != value {
				t.Fatalf("%s=%s at %d was never committed; aborted: %v", r.Key, value, b.Offset(r), aborted)
			}
			got[string(r.Key)] = versioned{b.Offset(r), value}
		}
	}
	want := maps.Clone(m.committed)
	maps.DeleteFunc(want, func(_ string, v versioned) bool { return v.offset >= stable })
	for key, v := range want {
		if got[key] != v {
			t.Fatalf("%s is %v, want %v; stable up to %d", key, got[key], v, stable)
		}
	}
}

// isAborted reports whether a consumer discards a batch, given the aborted transactions.
func isAborted(aborted []log.AbortedTransaction, b batch.Batch) bool {
	for _, a := range aborted {
		if b.IsTransactional() && b.ProducerID() == a.ProducerID &&
			b.BaseOffset() >= a.FirstOffset && b.LastOffset() < a.LastOffset {
			return true
		}
	}
	return false
}
