package producer_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestSnapshotRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table producer.Table
		for range rapid.IntRange(0, 20).Draw(t, "batches") {
			id := rapid.IntRange(1, 3).Draw(t, "producer")
			b := batch.NewBuilder().Producer(kafka.ProducerID(id), 0, 0)
			b.Append(3, nil, nil)
			table.Apply(b.Build())
		}
		var encoded []byte
		var decoded producer.Table
		var err error
		run(func(tt *task.Task) {
			encoded = table.EncodeSnapshot(tt)
			err = decoded.DecodeSnapshot(tt, encoded)
		})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(summaries(&table), summaries(&decoded)); diff != "" {
			t.Fatal(diff)
		}
		at := rapid.IntRange(0, len(encoded)-1).Draw(t, "at")
		encoded[at] ^= 1
		run(func(tt *task.Task) { err = new(producer.Table).DecodeSnapshot(tt, encoded) })
		if err == nil {
			t.Fatal("a corrupt snapshot was accepted")
		}
	})
}

func TestContradicts(t *testing.T) {
	// state applies one batch per character: a and b are idempotent producers, T is a transactional
	// one, and a dot is a batch without a producer.
	state := func(log string) *producer.Table {
		var table producer.Table
		for offset, c := range log {
			b := batch.NewBuilder().At(kafka.Offset(offset), 0)
			if c != '.' {
				b.Producer(kafka.ProducerID(c), 0, 0)
			}
			if c == 'T' {
				b.Transactional()
			}
			b.Append(3, nil, nil)
			table.Apply(b.Build())
		}
		return &table
	}
	const offset = 3
	for _, c := range []struct {
		name, current, snapshot string
		want                    bool
	}{
		{"the right snapshot", "aTabT", "aTa", false},
		{"a transaction that starts at the offset", "aaaT", "aaa", false},
		{"a producer that has since expired", "a..a", "ab.", false},
		{"a later snapshot", "aTaa", "aTaa", true},
		{"an earlier snapshot", "aTab", "aT", true},
		{"a snapshot without the open transaction's producer", "aTab", "a.a", true},
	} {
		run(func(tt *task.Task) {
			if got := state(c.current).Contradicts(tt, state(c.snapshot), offset); got != c.want {
				t.Errorf("%s: Contradicts returns %v", c.name, got)
			}
		})
	}
}
