package model

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// oneTopic is a judge that knows a topic of one partition, and has judged some answers.
func oneTopic(t *testing.T, story ...*Exchange) *Judge {
	t.Helper()
	j := NewJudge("own-", Broker{ID: 1})
	j.states[0].Topics = []*Topic{{Name: "own-topic", Partitions: []*Partition{{}}}}
	for _, x := range story {
		if err := j.Answered(x); err != nil {
			t.Fatal(err)
		}
	}
	return j
}

// writes has one record written at an offset.
func writes(offset int64) *Exchange {
	builder := batch.NewBuilder()
	builder.Append(0, nil, []byte("value"))
	q, answer := kmsg.NewPtrProduceRequest(), kmsg.NewPtrProduceResponse()
	q.Version, q.Acks = 3, 1
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: "own-topic",
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: slices.Clone(builder.Build())}}}}
	one := kmsg.NewProduceResponseTopicPartition()
	one.BaseOffset = offset
	answer.Topics = []kmsg.ProduceResponseTopic{{Topic: "own-topic", Partitions: []produced{one}}}
	return asked(q, answer)
}

// endsEpoch asks where an epoch ends, and hears of an epoch and its end.
func endsEpoch(epoch, heard int32, end int64) *Exchange {
	q, answer := kmsg.NewPtrOffsetForLeaderEpochRequest(), kmsg.NewPtrOffsetForLeaderEpochResponse()
	one := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	q.Version, one.LeaderEpoch = 3, epoch
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "own-topic",
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{one}}}
	answer.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: "own-topic",
		Partitions: []epochEnd{{LeaderEpoch: heard, EndOffset: end}}}}
	return asked(q, answer)
}

// TestAJumpOfTheClockMayEndATransaction, also if the clock is right again by the next request.
func TestAJumpOfTheClockMayEndATransaction(t *testing.T) {
	for _, by := range []kafka.Timestamp{transactionMillis - 1, transactionMillis} {
		j := oneTopic(t, begins(0), enters(0))
		err := errors.Join(j.ClockJumped(0, by), j.Answered(ends(0, true, kafka.ErrInvalidTxnState, 0)))
		if (err == nil) != (by == transactionMillis) {
			t.Errorf("after a jump by %d ms: %v", by, err)
		}
	}
}

// TestEachProcessMayRepeatAnEndMarker, and only once.
func TestEachProcessMayRepeatAnEndMarker(t *testing.T) {
	for processes := 1; processes <= 2; processes++ {
		for markers := 1; markers <= 4; markers++ {
			j := oneTopic(t, begins(0), enters(0), ends(0, true, kafka.None, 1))
			err := errors.Join(j.Restarted(0, processes), j.Answered(measures(int64(markers))))
			if (err == nil) != (markers <= 1+processes) {
				t.Errorf("%d markers after %d processes: %v", markers, processes, err)
			}
		}
	}
}

// TestAnEpochMayHaveEndedUnseen: a log has three records from before a restart. Their epoch may
// have changed among them, but for where an answer has said that it did not.
func TestAnEpochMayHaveEndedUnseen(t *testing.T) {
	for _, c := range []struct {
		name  string
		then  []*Exchange
		legal bool
	}{
		{"at the restart", []*Exchange{endsEpoch(0, 0, 3)}, true},
		{"before", []*Exchange{endsEpoch(0, 0, 2), endsEpoch(1, 1, 3)}, true},
		{"behind the log", []*Exchange{endsEpoch(0, 0, 4)}, false},
		{"earlier than was said", []*Exchange{endsEpoch(0, 0, 3), endsEpoch(0, 0, 2)}, false},
		{"later than was said", []*Exchange{endsEpoch(0, 0, 2), endsEpoch(0, 0, 3)}, false},
		{"with no epoch left", []*Exchange{endsEpoch(1, 1, 3), endsEpoch(0, 0, 1),
			endsEpoch(1, 1, 2)}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := oneTopic(t, writes(0), writes(1), writes(2))
			err := j.Restarted(0, 1)
			for _, x := range c.then {
				err = errors.Join(err, j.Answered(x))
			}
			if (err == nil) != c.legal || j.Lost() {
				t.Errorf("the model says: %v", err)
			}
		})
	}
}
