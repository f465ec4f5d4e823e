package model

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	transactionMillis = 10_000
	ownTransaction    = "own-transaction"
)

// begins asks for the transactional id: producer 7 has it, at an epoch.
func begins(epoch int16) *Exchange {
	q, answer := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrInitProducerIDResponse()
	id := ownTransaction
	q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, &id, transactionMillis
	answer.ProducerID, answer.ProducerEpoch = 7, epoch
	return asked(q, answer)
}

// enters has the only partition enter the transaction.
func enters(epoch int16) *Exchange {
	q, answer := kmsg.NewPtrAddPartitionsToTxnRequest(), kmsg.NewPtrAddPartitionsToTxnResponse()
	q.Version, q.TransactionalID, q.ProducerID, q.ProducerEpoch = 3, ownTransaction, 7, epoch
	q.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "own-topic", Partitions: []int32{0}}}
	answer.Topics = []kmsg.AddPartitionsToTxnResponseTopic{{Topic: "own-topic",
		Partitions: make([]kmsg.AddPartitionsToTxnResponseTopicPartition, 1)}}
	return asked(q, answer)
}

// ends commits or aborts. The answer is an error, or the epoch that comes next.
func ends(epoch int16, commit bool, code kafka.ErrorCode, next int16) *Exchange {
	q, answer := kmsg.NewPtrEndTxnRequest(), kmsg.NewPtrEndTxnResponse()
	q.Version, q.TransactionalID, q.ProducerID, q.ProducerEpoch = 5, ownTransaction, 7, epoch
	q.Commit, answer.ErrorCode = commit, int16(code)
	if code == kafka.None {
		answer.ProducerID, answer.ProducerEpoch = 7, next
	}
	return asked(q, answer)
}

// measures asks for the end of the partition.
func measures(end int64) *Exchange {
	q, answer := kmsg.NewPtrListOffsetsRequest(), kmsg.NewPtrListOffsetsResponse()
	from, to := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsResponseTopic()
	q.Version, from.Topic, to.Topic = 3, "own-topic", "own-topic"
	one, found := kmsg.NewListOffsetsRequestTopicPartition(),
		kmsg.NewListOffsetsResponseTopicPartition()
	one.Timestamp, found.Offset = int64(kafka.LatestTimestamp), end
	from.Partitions, to.Partitions = append(from.Partitions, one), append(to.Partitions, found)
	q.Topics, answer.Topics = append(q.Topics, from), append(answer.Topics, to)
	return asked(q, answer)
}

// TestAnEndTakesTime goes through what may be answered behind the commit of a transaction: it is
// complete, and its end marker written, at some time, and stays so.
func TestAnEndTakesTime(t *testing.T) {
	const concurrent, invalid = kafka.ErrConcurrentTransactions, kafka.ErrInvalidTxnState
	for _, c := range []struct {
		name  string
		then  []*Exchange
		legal bool
	}{
		{"not yet", []*Exchange{ends(0, true, concurrent, 0), measures(0)}, true},
		{"the marker first", []*Exchange{measures(1), ends(0, true, concurrent, 0)}, true},
		{"complete", []*Exchange{ends(0, true, kafka.None, 1), measures(1)}, true},
		{"complete without a marker", []*Exchange{ends(0, true, kafka.None, 1), measures(0)}, false},
		{"complete, and not any more",
			[]*Exchange{ends(0, true, kafka.None, 1), ends(0, true, concurrent, 0)}, false},
		{"two markers", []*Exchange{measures(2)}, false},
		{"aborted after all", []*Exchange{ends(0, false, kafka.None, 1)}, false},
		{"no longer to be aborted", []*Exchange{ends(0, false, invalid, 0)}, true},
		{"a commit of nothing", []*Exchange{ends(1, true, invalid, 0)}, true},
		{"a commit of nothing is done", []*Exchange{ends(1, true, kafka.None, 2)}, false},
		{"an abort of nothing", []*Exchange{ends(1, false, kafka.None, 2)}, true},
		{"begins anew", []*Exchange{begins(2)}, true},
		{"begins anew at the same epoch", []*Exchange{begins(1)}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			began := []*Exchange{begins(0), enters(0), ends(0, true, kafka.None, 1)}
			if err := judgeStory(began); err != nil {
				t.Fatal(err)
			}
			if err := judgeStory(append(began, c.then...)); (err == nil) != c.legal {
				t.Errorf("the model says: %v", err)
			}
		})
	}
}

// TestATransactionHasItsTime: a transaction is aborted by itself when its time is over, and not
// before. Each answer takes three seconds.
func TestATransactionHasItsTime(t *testing.T) {
	fenced := ends(0, true, kafka.ErrInvalidTxnState, 0) // as its epoch is that of the end before
	for waits, legal := range map[int]bool{0: false, 1: false, 3: true} {
		story := []*Exchange{begins(0), enters(0)}
		for range waits {
			story = append(story, measures(0))
		}
		if err := judgeStory(append(story, fenced)); (err == nil) != legal {
			t.Errorf("after %d questions: %v", waits, err)
		}
	}
}

// TestALostEndIsDoneOrNot: without an answer to its commit a producer asks again.
func TestALostEndIsDoneOrNot(t *testing.T) {
	for _, next := range []*Exchange{ends(0, true, kafka.None, 1), measures(0), measures(1)} {
		j := NewJudge("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		for _, x := range []*Exchange{begins(0), enters(0)} {
			if err := j.Answered(x); err != nil {
				t.Fatal(err)
			}
		}
		if err := j.Unanswered(ends(0, true, kafka.None, 1)); err != nil {
			t.Fatal(err)
		}
		if err := j.Answered(next); err != nil {
			t.Error(err)
		}
	}
}

// TestWhatEndedATransactionMayComeOutLater: an end marker is there after a commit was lost. If the
// time of the transaction was over by then, it may as well have been aborted.
func TestWhatEndedATransactionMayComeOutLater(t *testing.T) {
	for waits, legal := range []bool{false, true, true} {
		story := []*Exchange{begins(0), enters(0), ends(0, true, kafka.None, 1)}
		for range waits {
			story = append(story, measures(0))
		}
		story = append(story, measures(1), ends(0, true, kafka.ErrInvalidTxnState, 0))
		j := NewJudge("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		var err error
		for i, x := range story {
			x.Called, x.Returned = after(0, int32(i)*3_000), after(0, int32(i+1)*3_000)
			if i == 2 {
				err = errors.Join(err, j.Unanswered(x))
				continue
			}
			err = errors.Join(err, j.Answered(x))
		}
		if (err == nil) != legal {
			t.Errorf("after %d questions: %v", waits, err)
		}
	}
}

// TestALostBatchMayFollowAnEndMarker: a batch without an answer is before the end marker that was
// due, or behind it, and nowhere else.
func TestALostBatchMayFollowAnEndMarker(t *testing.T) {
	for offset, legal := range []bool{true, true, false} {
		builder := batch.NewBuilder()
		builder.Append(0, nil, []byte("value"))
		b := builder.Build()
		produce := kmsg.NewPtrProduceRequest()
		produce.Version, produce.Acks = 3, 1
		produce.Topics = []kmsg.ProduceRequestTopic{{Topic: "own-topic",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: slices.Clone(b)}}}}
		b.SetBaseOffset(kafka.Offset(offset))
		b.SetLeaderEpoch(0)
		from, got := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchResponseTopicPartition()
		from.FetchOffset, got.HighWatermark, got.LastStableOffset = int64(offset), 2, 2
		got.RecordBatches = b
		fetch, answer := kmsg.NewPtrFetchRequest(), kmsg.NewPtrFetchResponse()
		fetch.Version = 4
		fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "own-topic",
			Partitions: []kmsg.FetchRequestTopicPartition{from}}}
		answer.Topics = []kmsg.FetchResponseTopic{{Topic: "own-topic", Partitions: []fetched{got}}}

		j := NewJudge("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		err := errors.Join(j.Answered(begins(0)), j.Answered(enters(0)),
			j.Answered(ends(0, true, kafka.None, 1)), j.Unanswered(&Exchange{Request: produce}),
			j.Settled(), j.Answered(asked(fetch, answer)))
		if (err == nil) != legal || j.Lost() {
			t.Errorf("at offset %d: %v", offset, err)
		}
	}
}
