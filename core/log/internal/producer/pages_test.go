package producer_test

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

const today = kafka.Timestamp(1_700_000_000_000)

// run runs a task, and returns the number of turns that it took.
func run(body func(*task.Task)) (turns int) {
	loop := task.NewLoop(0)
	defer loop.Close()
	for handle := loop.Spawn("test", body); handle.Alive(); turns++ {
		loop.Turn(0)
	}
	return turns
}

func summaries(table *producer.Table) []producer.Summary { return slices.Collect(table.Summaries) }

// batchOf returns the last batch of a producer.
func batchOf(p producer.Summary) batch.Batch {
	b := batch.NewBuilder().At(p.LastOffset, 0).Producer(p.ID, p.Epoch, p.LastSequence)
	b.Append(p.LastTimestamp, nil, nil)
	return b.Build()
}

// model has every batch of each producer.
type model map[kafka.ProducerID][]producer.Summary

func (m model) check(t *testing.T, table *producer.Table) {
	t.Helper()
	var want []producer.Summary
	for _, id := range slices.Sorted(maps.Keys(m)) {
		sent := m[id]
		want = append(want, sent[len(sent)-1])
		for i, p := range sent {
			original, duplicate, _ := table.Check(batchOf(p))
			matches := original.LastOffset == p.LastOffset && original.Timestamp == p.LastTimestamp
			if cached := i >= len(sent)-5; duplicate != cached || matches != cached {
				t.Fatalf("a retry of %+v finds %+v", p, original)
			}
		}
	}
	if table.Len() != len(want) || !slices.Equal(summaries(table), want) {
		t.Fatalf("the table's %d producers differ from the model's %d", table.Len(), len(want))
	}
}

func TestTableAndItsClonesMatchAModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var table producer.Table
	current := model{}
	now := today
	for round := range 8 {
		clone := table.Clone()
		pieces, size := table.Packed(nil)
		earlier := maps.Clone(current)
		for range 1000 {
			now++
			id := kafka.ProducerID(random.IntN(1+random.IntN(1500))) << (round % 2 * 40)
			p := producer.Summary{ID: id, LastSequence: kafka.Sequence(len(current[id])),
				LastOffset:       kafka.Offset(now - today),
				LastTimestamp:    now - kafka.Timestamp(random.IntN(500)),
				CoordinatorEpoch: kafka.NoLeaderEpoch, TransactionStart: kafka.NoOffset}
			table.Apply(batchOf(p))
			current[id] = append(current[id], p)
		}
		if round%3 == 0 {
			for table.ExpireStep(now, 2000, 1+random.IntN(200)) {
			}
			maps.DeleteFunc(current, func(_ kafka.ProducerID, sent []producer.Summary) bool {
				return now-sent[len(sent)-1].LastTimestamp >= 2000
			})
		}
		current.check(t, &table)
		earlier.check(t, &clone)
		var decoded producer.Table
		if packed := slices.Concat(pieces...); len(packed) != size || !decoded.ReadPacked(packed) {
			t.Fatal("cannot decode the packed entries")
		}
		earlier.check(t, &decoded)
	}
}

func TestLargeTableIsCompactAndNeverCopied(t *testing.T) {
	const count = 30_000
	var table producer.Table
	before := suite.LiveBytes()
	for i := range count {
		table.Apply(batchOf(producer.Summary{ID: kafka.ProducerID(i * 7919 % count),
			LastOffset: kafka.Offset(i), LastTimestamp: today}))
	}
	heap := suite.LiveBytes() - before
	if estimate := table.MemoryBytes(); estimate < heap || estimate > 50*count {
		t.Errorf("the estimate is %d bytes, and the heap has %d", estimate, heap)
	}
	if copied := suite.AllocatedBytes(func() { table.Packed(nil) }); copied > heap/8 {
		t.Errorf("encoding a table of %d bytes allocates %d", heap, copied)
	}
	disk := disktest.New()
	var read producer.Table
	for _, step := range []func(*task.Task) error{
		func(tt *task.Task) error {
			_, err := table.WriteSnapshot(tt, disk, "0.snapshot")
			return err
		},
		func(tt *task.Task) error {
			_, err := producer.ReadSnapshot(tt, disk, "0.snapshot", &read)
			return err
		},
	} {
		var err error
		if turns := run(func(tt *task.Task) { err = step(tt) }); err != nil || turns < count/5000 {
			t.Errorf("%d turns: %v", turns, err)
		}
	}
	if !slices.Equal(summaries(&read), summaries(&table)) {
		t.Error("the snapshot has other producers")
	}
	for table.ExpireStep(today+1, 1, 1000) {
	}
	if table.MemoryBytes() != 0 {
		t.Errorf("%d bytes remain after the expiry", table.MemoryBytes())
	}
}

func TestAFutureTimestampDoesNotPreventExpiry(t *testing.T) {
	var table producer.Table
	table.Apply(batchOf(producer.Summary{LastTimestamp: math.MaxInt64}))
	for _, now := range []kafka.Timestamp{-1, today, today + 999, today + 1000} {
		table.ExpireStep(now, 1000, 1)
		if table.Has(0) != (now < today+1000) {
			t.Errorf("%d producers at %d", table.Len(), now)
		}
	}
}
