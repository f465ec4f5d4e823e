package coordinators

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// txnCounter is a transactional counter that records its transactional callbacks.
type txnCounter struct {
	*counter
	calls []string
}

func (c *txnCounter) ApplyOpen(producer kafka.ProducerID, r coordinator.Record) {
	c.calls = append(c.calls, fmt.Sprintf("%s open by %d", r.(count).name, producer))
}

func (c *txnCounter) ApplyEnd(producer kafka.ProducerID, committed bool) {
	c.calls = append(c.calls, fmt.Sprintf("end of %d, committed: %v", producer, committed))
}

// When the log is replayed, a transactional state machine receives the records of open transactions
// and the transaction markers. For other state machines the markers are skipped. Unknown record
// types are skipped, and a malformed record is an error.
func TestReplay(t *testing.T) {
	record := func(b *batch.Builder, key, value string) batch.Batch {
		b.Append(0, []byte(key), []byte(value))
		return b.Build()
	}
	log := []batch.Batch{
		record(batch.NewBuilder(), "a", "1 1 0"),
		record(batch.NewBuilder().Producer(7, 0, 0).Transactional(), "b", "2 2 0"),
		batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, 7, 0, 0),
		batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, 8, 0, 0),
		record(batch.NewBuilder(), "?of-a-later-version", "what"),
	}
	replayed := func(machine coordinator.Machine) (records int64) {
		for _, b := range log {
			count, err := replay(neverYield, machine, b)
			if err != nil {
				t.Fatal(err)
			}
			records += count
		}
		return records
	}
	a := &txnCounter{counter: newCounter(nil)}
	if got := replayed(a); got != 2 {
		t.Errorf("%d records, want 2", got)
	}
	want := []string{"b open by 7", "end of 7, committed: true", "end of 8, committed: false"}
	if !slices.Equal(a.calls, want) || !slices.Equal(counts(a.counter), []string{"a=1 until 0"}) {
		t.Errorf("%q and %q", a.calls, counts(a.counter))
	}
	plain := newCounter(nil)
	if replayed(plain); !slices.Equal(counts(plain), []string{"a=1 until 0", "b=2 until 0"}) {
		t.Errorf("without transactions: %q", counts(plain))
	}
	_, err := replay(neverYield, plain, record(batch.NewBuilder().At(41, 0), "a", "nonsense"))
	if !errors.Is(err, errNoCount) || !strings.Contains(err.Error(), "offset 41") {
		t.Errorf("a record that can't be read: %v", err)
	}
}

func neverYield(int) bool { return false }
