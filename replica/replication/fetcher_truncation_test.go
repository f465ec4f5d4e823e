package replication

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// withFollower runs test on a follower of broker 2 that has two records of epoch 0.
func withFollower(t *testing.T, test func(w *peerWorld)) {
	suite.QuickChecks(t, 2)
	rapid.Check(t, func(r *rapid.T) {
		w := newPeerWorld(t, r)
		defer w.World.Loop.Close()
		for range 2 {
			b := batch.NewBuilder()
			b.Append(w.clock.wall, []byte("key"), []byte("value"))
			_, _, err := w.replica().Append(b.Build())
			w.must(err)
		}
		w.change(record.PartitionChangeRecord{Leader: 2})
		w.runFor(period)
		test(w)
	})
}

// nextFetch returns the only partition of a follower's next full fetch.
func (w *peerWorld) nextFetch() kmsg.FetchRequestTopicPartition {
	f, q := w.replica().fetcher, kmsg.NewPtrFetchRequest()
	f.session.buildRequest(q, func(id kafka.TopicPartition) fetchPlan { return f.plan(id, 1<<20) })
	return q.Topics[0].Partitions[0]
}

// divergesAt returns the response of a leader whose epoch 0 ends at an offset.
func divergesAt(end int64) kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchResponseTopicPartition()
	p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = 0, end
	return p
}

// A former leader's response must not truncate records that its successor may have committed,
// whether that is another broker (KAFKA-18991) or the follower itself (KAFKA-13207).
func TestAResponseFromAnEarlierEpochTruncatesNothing(t *testing.T) {
	for name, successor := range map[string]kafka.BrokerID{"follower": 3, "leader": self} {
		t.Run(name, func(t *testing.T) {
			withFollower(t, func(w *peerWorld) {
				f := w.replica().fetcher
				w.nextFetch()
				w.change(record.PartitionChangeRecord{Leader: successor})
				w.Run(func(t *task.Task) error {
					f.applyResponse(t, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{
						TopicID: w.id.Topic, Partitions: []kmsg.FetchResponseTopicPartition{divergesAt(1)}}}})
					return nil
				})
				if end := w.replica().Log.LogEndOffset(); end != 2 {
					w.t.Fatalf("the log ends at %d, want 2", end)
				}
			})
		})
	}
}

// After an unclean election, the logs may diverge among records that the follower has deleted. It
// must still detect that, and fetch the leader's records from there on.
func TestAFollowerTruncatesBelowItsLogStart(t *testing.T) {
	withFollower(t, func(w *peerWorld) {
		w.must(w.replica().Log.DeleteRecords(2))
		w.runFor(period)
		if epoch := w.nextFetch().LastFetchedEpoch; epoch != 0 {
			w.t.Fatalf("the last fetched epoch is %d, want 0", epoch)
		}
		w.respond(divergesAt(1))
		w.runFor(period)
		if offset := w.nextFetch().FetchOffset; offset != 1 {
			w.t.Fatalf("the follower fetches from offset %d, want 1", offset)
		}
	})
}
