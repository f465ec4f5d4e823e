package sharestate

import (
	"errors"

	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/base/opaque"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Options connect a Coordinator to the broker's current settings and metadata.
type Options struct {
	// UpdatesPerSnapshot returns share.coordinator.snapshot.update.records.per.snapshot.
	UpdatesPerSnapshot func() int
	// BatchBytesMax returns the state topic's max.message.bytes.
	BatchBytesMax func() int
	// Exists reports whether a partition is in the metadata. It is called only for share partitions
	// that have no state.
	Exists func(kafka.TopicPartition) bool
	// UsedBytes returns the memory of all share state on the shard. It may be nil.
	UsedBytes func() int64
}

// Coordinator is the state machine of one partition of __share_group_state.
type Coordinator struct {
	options    Options
	partitions opaque.Map[record.Key, *partition]
	// records counts the applied records that have not been pruned.
	records int
	// written is Handle's scratch set of the keys in the current batch.
	written map[record.Key]bool
	// account and keysByTopic summarize the partitions; see memory.go.
	account     *budget.Account
	keysByTopic map[kafka.TopicID]int64
}

// partition is the state of a share partition. Its ranges never alias a record or a response.
type partition struct {
	record.State
	// updates counts the update records since the last snapshot.
	updates int
}

// New returns a coordinator without state.
func New(o Options) *Coordinator {
	return &Coordinator{options: o, written: map[record.Key]bool{},
		account: &budget.Account{}, keysByTopic: map[kafka.TopicID]int64{},
		partitions: order.NewMap[record.Key, *partition](record.Key.Compare)}
}

// Parse implements coordinator.Machine.
func (c *Coordinator) Parse(key, value []byte) (coordinator.Record, error) {
	r, err := record.Parse(key, value)
	if errors.Is(err, record.ErrUnknown) {
		return nil, nil
	}
	return r, err
}

// Apply implements coordinator.Machine.
func (c *Coordinator) Apply(r coordinator.Record) {
	c.records++
	switch r := r.(type) {
	case *record.Snapshot:
		if r.Value == nil {
			c.put(r.Key, nil)
			return
		}
		p := &partition{State: *r.Value}
		p.Ranges = trim(normalize(p.Ranges, replayOrder), p.StartOffset)
		c.put(r.Key, p)
	case *record.Update:
		p, ok := c.partitions.Get(r.Key)
		if !ok { // The snapshot before this update was pruned. A later snapshot or tombstone replaces p.
			p = &partition{}
			p.SnapshotEpoch, p.StartOffset = r.Value.SnapshotEpoch, kafka.NoOffset
			c.put(r.Key, p)
		}
		before := sizeOf(r.Key, p)
		p.apply(&r.Value)
		c.account.Add(sizeOf(r.Key, p) - before)
	default:
		assert.Unreachable("a share state record is a snapshot or an update")
	}
}

// apply merges an update into p. It ignores a start offset below p's, because Kafka 4.3 can log
// writes out of order.
func (p *partition) apply(u *record.Progress) {
	p.updates++
	if u.StartOffset == kafka.NoOffset || u.StartOffset >= p.StartOffset {
		p.DeliveryCompleteCount = u.DeliveryCompleteCount
	}
	p.LeaderEpoch = max(p.LeaderEpoch, u.LeaderEpoch)
	p.StartOffset = max(p.StartOffset, u.StartOffset)
	p.Ranges = trim(mergeInPlace(p.Ranges, normalize(u.Ranges, replayOrder)), p.StartOffset)
}

// Handle implements coordinator.Machine for bodies of type *Request. It takes requests until the
// batch is full, or until a request has the same key as a record in the batch.
func (c *Coordinator) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	clear(c.written)
	space := c.newSpace()
	for _, q := range requests {
		op := &q.Body.(*Request).Operation
		if c.written[op.Key] {
			break
		}
		r, outcome := c.decide(m.Wall, op)
		if r != nil {
			if !space.take(r) {
				break
			}
			c.written[op.Key] = true
			d.Write(r)
		}
		d.Respond(q.Ticket, &Response{Outcome: outcome})
	}
	return d, len(d.Responses)
}

// Loaded implements coordinator.Machine.
func (c *Coordinator) Loaded(coordinator.Moment) (d coordinator.Decision) { return d }

// NextDeadline implements coordinator.Machine. Share state does not expire.
func (c *Coordinator) NextDeadline() kafka.Instant { return kafka.Never }

// Expire implements coordinator.Machine.
func (c *Coordinator) Expire(coordinator.Moment) (d coordinator.Decision) { return d }

// Len returns the number of share partitions that have state.
func (c *Coordinator) Len() int { return c.partitions.Len() }

// Keys returns the share partitions that have state, for inspection.
func (c *Coordinator) Keys() (keys []record.Key) {
	for key := range c.partitions.Entries() {
		keys = append(keys, key)
	}
	return keys
}
