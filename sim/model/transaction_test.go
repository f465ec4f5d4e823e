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

// initTxn returns an InitProducerId exchange that assigns producer ID 7 and the given epoch.
func initTxn(epoch int16) *Exchange {
	q, response := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrInitProducerIDResponse()
	id := ownTransaction
	q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, &id, transactionMillis
	response.ProducerID, response.ProducerEpoch = 7, epoch
	return newExchange(q, response)
}

// addToTxn returns an exchange that adds the only partition to the transaction.
func addToTxn(epoch int16) *Exchange {
	q, response := kmsg.NewPtrAddPartitionsToTxnRequest(), kmsg.NewPtrAddPartitionsToTxnResponse()
	q.Version, q.TransactionalID, q.ProducerID, q.ProducerEpoch = 3, ownTransaction, 7, epoch
	q.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "own-topic", Partitions: []int32{0}}}
	response.Topics = []kmsg.AddPartitionsToTxnResponseTopic{{Topic: "own-topic",
		Partitions: make([]kmsg.AddPartitionsToTxnResponseTopicPartition, 1)}}
	return newExchange(q, response)
}

// finishTxn returns an EndTxn exchange. The response has the given error code. On success, next is
// the producer epoch that it returns.
func finishTxn(epoch int16, commit bool, code kafka.ErrorCode, next int16) *Exchange {
	q, response := kmsg.NewPtrEndTxnRequest(), kmsg.NewPtrEndTxnResponse()
	q.Version, q.TransactionalID, q.ProducerID, q.ProducerEpoch = 5, ownTransaction, 7, epoch
	q.Commit, response.ErrorCode = commit, int16(code)
	if code == kafka.None {
		response.ProducerID, response.ProducerEpoch = 7, next
	}
	return newExchange(q, response)
}

// listEnd returns a ListOffsets exchange that reports the partition's end offset.
func listEnd(end int64) *Exchange {
	q, response := kmsg.NewPtrListOffsetsRequest(), kmsg.NewPtrListOffsetsResponse()
	from, to := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsResponseTopic()
	q.Version, from.Topic, to.Topic = 3, "own-topic", "own-topic"
	one, found := kmsg.NewListOffsetsRequestTopicPartition(),
		kmsg.NewListOffsetsResponseTopicPartition()
	one.Timestamp, found.Offset = int64(kafka.LatestTimestamp), end
	from.Partitions, to.Partitions = append(from.Partitions, one), append(to.Partitions, found)
	q.Topics, response.Topics = append(q.Topics, from), append(response.Topics, to)
	return newExchange(q, response)
}

// TestCommitCompletesEventually checks the responses possible after a commit. The marker may be
// written, and the transaction may complete, at any later time, but neither can be undone once
// observed.
func TestCommitCompletesEventually(t *testing.T) {
	const concurrent, invalid = kafka.ErrConcurrentTransactions, kafka.ErrInvalidTxnState
	for _, c := range []struct {
		name  string
		then  []*Exchange
		legal bool
	}{
		{"not yet", []*Exchange{finishTxn(0, true, concurrent, 0), listEnd(0)}, true},
		{"the marker first", []*Exchange{listEnd(1), finishTxn(0, true, concurrent, 0)}, true},
		{"complete", []*Exchange{finishTxn(0, true, kafka.None, 1), listEnd(1)}, true},
		{"complete without a marker", []*Exchange{finishTxn(0, true, kafka.None, 1), listEnd(0)}, false},
		{"complete, and not any more",
			[]*Exchange{finishTxn(0, true, kafka.None, 1), finishTxn(0, true, concurrent, 0)}, false},
		{"two markers", []*Exchange{listEnd(2)}, false},
		{"aborted after all", []*Exchange{finishTxn(0, false, kafka.None, 1)}, false},
		{"no longer to be aborted", []*Exchange{finishTxn(0, false, invalid, 0)}, true},
		{"a commit of nothing", []*Exchange{finishTxn(1, true, invalid, 0)}, true},
		{"a commit of nothing is done", []*Exchange{finishTxn(1, true, kafka.None, 2)}, false},
		{"an abort of nothing", []*Exchange{finishTxn(1, false, kafka.None, 2)}, true},
		{"reinitialized", []*Exchange{initTxn(2)}, true},
		{"reinitialized at the same epoch", []*Exchange{initTxn(1)}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			began := []*Exchange{initTxn(0), addToTxn(0), finishTxn(0, true, kafka.None, 1)}
			if err := checkScenario(began); err != nil {
				t.Fatal(err)
			}
			if err := checkScenario(append(began, c.then...)); (err == nil) != c.legal {
				t.Errorf("the model says: %v", err)
			}
		})
	}
}

// A transaction is aborted after its timeout, and not before. Each exchange takes 3 seconds.
func TestTransactionTimeout(t *testing.T) {
	// The timeout aborts the transaction and bumps the epoch. A commit with the old epoch then looks
	// like a retry of that abort, so it fails with INVALID_TXN_STATE.
	fenced := finishTxn(0, true, kafka.ErrInvalidTxnState, 0)
	for waits, legal := range map[int]bool{0: false, 1: false, 3: true} {
		scenario := []*Exchange{initTxn(0), addToTxn(0)}
		for range waits {
			scenario = append(scenario, listEnd(0))
		}
		if err := checkScenario(append(scenario, fenced)); (err == nil) != legal {
			t.Errorf("after %d questions: %v", waits, err)
		}
	}
}

// A commit whose response is lost may or may not have been applied.
func TestLostEndTxnMayBeApplied(t *testing.T) {
	for _, next := range []*Exchange{finishTxn(0, true, kafka.None, 1), listEnd(0), listEnd(1)} {
		j := NewChecker("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		for _, x := range []*Exchange{initTxn(0), addToTxn(0)} {
			if err := j.OnResponse(x); err != nil {
				t.Fatal(err)
			}
		}
		if err := j.OnNoResponse(finishTxn(0, true, kafka.None, 1)); err != nil {
			t.Fatal(err)
		}
		if err := j.OnResponse(next); err != nil {
			t.Error(err)
		}
	}
}

// A marker is observed after a commit's response was lost. If the transaction could have timed out
// by then, it may turn out to be an abort marker.
func TestTransactionOutcomeMayBeRevealedLater(t *testing.T) {
	for waits, legal := range []bool{false, true, true} {
		scenario := []*Exchange{initTxn(0), addToTxn(0), finishTxn(0, true, kafka.None, 1)}
		for range waits {
			scenario = append(scenario, listEnd(0))
		}
		scenario = append(scenario, listEnd(1), finishTxn(0, true, kafka.ErrInvalidTxnState, 0))
		j := NewChecker("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		var err error
		for i, x := range scenario {
			x.Called, x.Returned = after(0, int32(i)*3_000), after(0, int32(i+1)*3_000)
			if i == 2 {
				err = errors.Join(err, j.OnNoResponse(x))
				continue
			}
			err = errors.Join(err, j.OnResponse(x))
		}
		if (err == nil) != legal {
			t.Errorf("after %d questions: %v", waits, err)
		}
	}
}

// The batch of an unanswered Produce may be written just before or just after a pending marker.
func TestLostBatchMayFollowMarker(t *testing.T) {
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
		fetch, response := kmsg.NewPtrFetchRequest(), kmsg.NewPtrFetchResponse()
		fetch.Version = 4
		fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "own-topic",
			Partitions: []kmsg.FetchRequestTopicPartition{from}}}
		response.Topics = []kmsg.FetchResponseTopic{{Topic: "own-topic", Partitions: []fetched{got}}}

		j := NewChecker("own-", Broker{ID: 1})
		j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
		err := errors.Join(j.OnResponse(initTxn(0)), j.OnResponse(addToTxn(0)),
			j.OnResponse(finishTxn(0, true, kafka.None, 1)), j.OnNoResponse(&Exchange{Request: produce}),
			j.Settled(), j.OnResponse(newExchange(fetch, response)))
		if (err == nil) != legal || j.Lost() {
			t.Errorf("at offset %d: %v", offset, err)
		}
	}
}
