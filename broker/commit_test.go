package broker

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/storage"
)

// batchesOf returns the record count of each batch that a round writes to the coordinator's
// partition.
func (c *committers) batchesOf(round func()) (counts []int32) {
	c.t.Helper()
	_, hosted := c.coordinatorOf(groupName(0))
	from := hosted.Log.LogEndOffset()
	round()
	c.loop.Spawn("read what was committed", func(t *task.Task) {
		if err := storage.EachBatch(t, hosted.Log, from, func(b batch.Batch) error {
			counts = append(counts, b.RecordCount())
			return nil
		}); err != nil {
			c.t.Error(err)
		}
	})
	c.runUntilIdle()
	return counts
}

// codes returns the error code of each connection's last response.
func (c *committers) codes() (codes []kafka.ErrorCode) {
	c.t.Helper()
	for _, item := range c.conns {
		r := kmsg.NewPtrOffsetCommitResponse()
		r.Version = 9
		if err := r.ReadFrom(item.output[9:]); err != nil {
			c.t.Fatal(err)
		}
		codes = append(codes, kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode))
	}
	return codes
}

// Offset commits that arrive in one turn of the event loop share a batch, which is split if it
// would be too large. Only a commit that is too large on its own is rejected.
func TestOffsetCommitsAreBatchedPerTurn(t *testing.T) {
	c := newCommitters(t, "1", 5)
	if got := c.batchesOf(c.round); !slices.Equal(got, []int32{5}) {
		t.Errorf("five commits are batches of %v records", got)
	}
	_, hosted := c.coordinatorOf(groupName(0))
	rules := &hosted.Rules
	rules.MaxMessageBytes = 1000 // a commit is estimated at up to 400 bytes
	if got := c.batchesOf(c.round); !slices.Equal(got, []int32{2, 2, 1}) {
		t.Errorf("five commits, where two fit, are batches of %v records", got)
	}
	c.commits[1] = frameOf(commitOf(groupName(1), 2*rules.MaxMessageBytes), wire.KeyOffsetCommit)
	if got := c.batchesOf(c.round); !slices.Equal(got, []int32{1, 2, 1}) {
		t.Errorf("four commits and one that is too large are batches of %v records", got)
	}
	want := []kafka.ErrorCode{0, kafka.ErrUnknownServerError, 0, 0, 0}
	if got := c.codes(); !slices.Equal(got, want) {
		t.Errorf("error codes %v, want %v", got, want)
	}
}

// commitOf returns a commit of one offset with metadata of the given length.
func commitOf(group string, metadataBytes int) *kmsg.OffsetCommitRequest {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group, q.Generation = 9, group, -1
	q.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: testTopic,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1,
			Metadata: kmsg.StringPtr(incompressible(metadataBytes))}}}}
	return q
}

// incompressible returns text with 6 bits of entropy per byte.
func incompressible(length int) string {
	random := rand.New(rand.NewPCG(1, 2))
	text := make([]byte, length)
	for i := range text {
		text[i] = '0' + byte(random.IntN(64))
	}
	return string(text)
}
