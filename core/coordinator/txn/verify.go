package txn

import (
	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// Verify implements coordinator.Verifier.
func (c *Coordinator) Verify() {
	var open, prepared int
	var bytes int64
	for id, e := range c.ids.Entries() {
		v := e.value
		assert.That(e.id == id && v.ProducerID >= 0 && v.Epoch >= 0,
			"a transactional ID has a producer ID and epoch")
		assert.That(v.State != record.Empty || len(v.Partitions) == 0,
			"an Empty transaction has no partitions")
		assert.That(v.NextProducerID == kafka.NoProducerID || v.State.Prepared(),
			"only a prepared transaction has a next producer ID")
		assert.That(e.pendingMarkers == 0 || v.State.Prepared(),
			"only a prepared transaction has pending markers")
		bytes += sizeOf(id, v)
		if v.State.Prepared() {
			prepared++
		}
		if v.State == record.Ongoing {
			open++
			_, has := c.deadlines.Get(e.due)
			assert.That(has, "an open transaction has a deadline")
		}
	}
	assert.That(bytes == c.memory.account.Bytes(), "the account has the size of the state")
	assert.That(prepared == c.completing, "the prepared transactions are counted")
	assert.That(open == c.deadlines.Len(), "only open transactions have deadlines")
}

// VerifyReload asserts that a coordinator which replay loads from the log has the same state, and
// resumes the same transactions. Only tests and the simulator call it.
func (c *Coordinator) VerifyReload(m coordinator.Moment, replay func(coordinator.Machine)) {
	resumed := map[string]bool{}
	options := c.options
	options.Decided = func(end End) { resumed[end.ID] = true }
	loaded := New(options)
	replay(loaded)
	loaded.Loaded(m)
	loaded.Verify()
	coordinator.AssertSame("the number of transactional IDs", c.ids.Len(), loaded.ids.Len())
	for id, e := range c.ids.Entries() {
		want := *e.value
		if len(want.Partitions) == 0 {
			want.Partitions = nil
		}
		if e.legacy {
			// At transaction.version 0, Kafka's record format has no room for what identifies a retry.
			want.PreviousProducerID, want.NextProducerID = kafka.NoProducerID, kafka.NoProducerID
			want.LastEpoch = kafka.NoProducerEpoch
			want.Version = 0
		}
		coordinator.AssertSame("the state of a transactional ID", &want, loaded.valueOf(id))
		coordinator.AssertSame("the need for transaction markers", e.marked != nil, resumed[id])
	}
}
