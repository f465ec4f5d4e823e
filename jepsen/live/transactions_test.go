package live

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/check"
)

// Transactions stay atomic while the broker is killed.
func TestTransactionsThroughKills(t *testing.T) {
	t.Parallel()
	k := Kill{Binary: buildBroker(t), Dir: filepath.Join(t.TempDir(), "run"), Rounds: 3, Producers: 1,
		Partitions: 3, Load: time.Second, Seed: 1, Settings: []string{"--shards", "2"},
		Transactions: Transactions{Producers: 3, Transformers: 2}}
	result, err := k.Run(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict.Result != check.Pass || result.Ended.Committed == 0 ||
		result.Ended.Aborted == 0 {
		t.Errorf("%+v: %v", result.Ended, result.Verdict)
	}
	t.Logf("%+v in %v", result.Ended, result.Took)
}

// The result of a commit determines the transaction's outcome in the history.
func TestCommitOutcomes(t *testing.T) {
	for _, c := range []struct {
		name      string
		committed bool
		err       error
		want      check.Outcome
	}{
		{"committed", true, nil, check.OK},
		{"aborted instead", false, nil, check.Failed},
		{"not attempted", false, kerr.OperationNotAttempted, check.Failed},
		{"no response", false, errors.New("connection reset"), check.Unknown},
		{"rejected, possibly after a lost response", false, kerr.ProducerFenced, check.Unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &recorder{}
			number := r.transactionBegun(1, "payments", 7, 0)
			r.commitRequested(number)
			r.transactionEnded(number, c.committed, c.err)
			if got := r.transacted.Transactions[number].Outcome; got != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

// A derived record is unique and identifies its input.
func TestDerivedRecordIdentifiesInput(t *testing.T) {
	from := &kgo.Record{Key: []byte("1"), Value: []byte("1/1 a"), Partition: 2, Offset: 17}
	f := &transformer{producer: producer{process: 3, topic: &topic{name: "transformed"}}}
	first, second := f.derive(from), f.derive(from)
	if hashOf(first) == hashOf(second) || first.Partition != from.Partition {
		t.Errorf("%q and %q in partition %d", first.Value, second.Value, first.Partition)
	}
	got, err := derivedFrom(first.Value)
	if err != nil || got.Offset != 17 || got.Hash != hashOf(from) {
		t.Errorf("derivedFrom(%q) = %+v, %v", first.Value, got, err)
	}
	if _, err := derivedFrom([]byte("1/1 a")); err == nil {
		t.Error("derivedFrom accepted a record that is not derived")
	}
}
