package replication

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

// A follower drops its remote records by itself when tiering is disabled. Its leader must learn the
// new log start offset, although the partition is idle in the fetch session.
func TestAnIdleFollowerReportsItsOwnDeletion(t *testing.T) {
	suite.QuickChecks(t, 2)
	rapid.Check(t, func(r *rapid.T) {
		w := newPeerWorld(t, r)
		defer w.World.Loop.Close()
		p := w.replica()
		b := batch.NewBuilder()
		b.Append(w.clock.wall, []byte("key"), nil)
		_, _, err := p.Append(b.Build())
		w.must(err)
		w.change(record.PartitionChangeRecord{Leader: 2})
		f := p.fetcher
		nextFetch := func() []kmsg.FetchRequestTopic {
			w.runFor(period)
			q := kmsg.NewPtrFetchRequest()
			f.session.buildRequest(q, func(id kafka.TopicPartition) fetchPlan { return f.plan(id, 1) })
			return q.Topics
		}
		nextFetch()
		f.session.id = 1
		if listed := nextFetch(); len(listed) > 0 {
			r.Fatalf("an idle follower sends %+v", listed)
		}

		w.must(p.Log.DeleteRecords(1))
		listed := nextFetch()
		if len(listed) != 1 || listed[0].Partitions[0].LogStartOffset != 1 {
			r.Fatalf("the follower sends %+v, want the log start offset 1", listed)
		}
	})
}
