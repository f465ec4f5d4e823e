package model

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// oneTopic returns a checker that knows one single-partition topic and has checked the given
// exchanges.
func oneTopic(t *testing.T, scenario ...*Exchange) *Checker {
	t.Helper()
	j := NewChecker("own-", Broker{ID: 1})
	j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
	for _, x := range scenario {
		if err := j.OnResponse(x); err != nil {
			t.Fatal(err)
		}
	}
	return j
}

// produceAt returns a Produce exchange that writes one record at offset.
func produceAt(offset int64) *Exchange {
	builder := batch.NewBuilder()
	builder.Append(0, nil, []byte("value"))
	q, response := kmsg.NewPtrProduceRequest(), kmsg.NewPtrProduceResponse()
	q.Version, q.Acks = 3, 1
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: "own-topic",
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: slices.Clone(builder.Build())}}}}
	one := kmsg.NewProduceResponseTopicPartition()
	one.BaseOffset = offset
	response.Topics = []kmsg.ProduceResponseTopic{{Topic: "own-topic", Partitions: []produced{one}}}
	return newExchange(q, response)
}

// epochLookup returns an OffsetForLeaderEpoch exchange with the given result.
func epochLookup(epoch, returned int32, end int64) *Exchange {
	q, response := kmsg.NewPtrOffsetForLeaderEpochRequest(), kmsg.NewPtrOffsetForLeaderEpochResponse()
	one := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	q.Version, one.LeaderEpoch = 3, epoch
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "own-topic",
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{one}}}
	response.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: "own-topic",
		Partitions: []epochEnd{{LeaderEpoch: returned, EndOffset: end}}}}
	return newExchange(q, response)
}

// A clock jump may time out a transaction, even if the clock is correct again by the next request.
func TestClockJumpMayAbortTransaction(t *testing.T) {
	for _, by := range []kafka.Timestamp{transactionMillis - 1, transactionMillis} {
		j := oneTopic(t, initTxn(0), addToTxn(0))
		err := errors.Join(j.ClockJumped(0, by),
			j.OnResponse(finishTxn(0, true, kafka.ErrInvalidTxnState, 0)))
		if (err == nil) != (by == transactionMillis) {
			t.Errorf("after a jump by %d ms: %v", by, err)
		}
	}
}

// Each restarted broker process may write a transaction marker once more.
func TestEachRestartMayRepeatMarker(t *testing.T) {
	for processes := 1; processes <= 2; processes++ {
		for markers := 1; markers <= 4; markers++ {
			j := oneTopic(t, initTxn(0), addToTxn(0), finishTxn(0, true, kafka.None, 1))
			err := errors.Join(j.Restarted(0, processes), j.OnResponse(listEnd(int64(markers))))
			if (err == nil) != (markers <= 1+processes) {
				t.Errorf("%d markers after %d processes: %v", markers, processes, err)
			}
		}
	}
}

// The log has three records from before a restart. The epoch may have changed between any two of
// them, unless an earlier response rules that out.
func TestEpochMayEndUnobserved(t *testing.T) {
	for _, c := range []struct {
		name  string
		then  []*Exchange
		legal bool
	}{
		{"at the restart", []*Exchange{epochLookup(0, 0, 3)}, true},
		{"before", []*Exchange{epochLookup(0, 0, 2), epochLookup(1, 1, 3)}, true},
		{"past the log end", []*Exchange{epochLookup(0, 0, 4)}, false},
		{"earlier than reported", []*Exchange{epochLookup(0, 0, 3), epochLookup(0, 0, 2)}, false},
		{"later than reported", []*Exchange{epochLookup(0, 0, 2), epochLookup(0, 0, 3)}, false},
		{"with no epoch left", []*Exchange{epochLookup(1, 1, 3), epochLookup(0, 0, 1),
			epochLookup(1, 1, 2)}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := oneTopic(t, produceAt(0), produceAt(1), produceAt(2))
			err := j.Restarted(0, 1)
			for _, x := range c.then {
				err = errors.Join(err, j.OnResponse(x))
			}
			if (err == nil) != c.legal || j.Lost() {
				t.Errorf("the model says: %v", err)
			}
		})
	}
}
