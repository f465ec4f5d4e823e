package sharestate

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// Verify implements coordinator.Verifier.
func (c *Coordinator) Verify() {
	assert.That(c.records >= c.Len(), "pruning keeps a record of every share partition")
	var bytes int64
	keysByTopic := map[kafka.TopicID]int64{}
	for key, p := range c.partitions.Entries() {
		bytes += sizeOf(key, p)
		keysByTopic[key.Partition.Topic]++
		for i, r := range p.Ranges {
			assert.That(0 <= r.First && r.First <= r.Last, "a stored range is not empty")
			assert.That(r.First >= p.StartOffset, "no stored range is below the start offset")
			if i == 0 {
				continue
			}
			before := p.Ranges[i-1]
			assert.That(before.Last < r.First, "stored ranges are sorted and disjoint")
			differs := before.State != r.State || before.DeliveryCount != r.DeliveryCount
			assert.That(differs || r.First-before.Last > 1, "stored ranges are coalesced")
		}
	}
	assert.That(bytes == c.account.Bytes(), "the budget counts exactly the share partitions")
	assert.That(maps.Equal(keysByTopic, c.keysByTopic), "the keys of each topic are counted")
}

// VerifyReload passes a new coordinator to replay, and asserts that it then responds like c, with
// no differences. It leaves c unchanged, and is for tests and the simulator.
func (c *Coordinator) VerifyReload(m coordinator.Moment, replay func(coordinator.Machine)) {
	loaded := New(c.options)
	replay(loaded)
	loaded.Loaded(m)
	loaded.Verify()
	coordinator.AssertSame("the share partitions", c.Keys(), loaded.Keys())
	for key, p := range c.partitions.Entries() {
		// These are the read of the next leader, and the next write of the current one.
		for _, op := range []Operation{
			{API: kmsg.ReadShareGroupState, Key: key, LeaderEpoch: p.LeaderEpoch + 1},
			{API: kmsg.WriteShareGroupState, Key: key, LeaderEpoch: p.LeaderEpoch,
				StateEpoch: p.StateEpoch, StartOffset: p.StartOffset + 1},
		} {
			wantRecord, want := c.decide(m.Wall, &op)
			gotRecord, got := loaded.decide(m.Wall, &op)
			coordinator.AssertSame("a share partition's response", want, got)
			coordinator.AssertSame("a share partition's next record", wantRecord, gotRecord)
		}
	}
}
