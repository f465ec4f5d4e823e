package txn

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Coordinator is the transactional ids of one partition of __transaction_state. See New.
type Coordinator struct {
	options Options
	ids     *order.Map[string, *entry]
	// deadlines are when open transactions end by themselves.
	deadlines *order.Map[deadline, *entry]
	// moment is that of the present step.
	moment coordinator.Moment
	loaded bool
	// cleaning is where CleanUp goes on.
	cleaning string
}

var _ coordinator.Verifier = (*Coordinator)(nil)

// entry is one transactional id.
type entry struct {
	id    string
	value *record.Value
	// untold are the partitions that have no end marker yet, of a transaction that is prepared.
	untold []record.Partition
	due    deadline
}

type deadline struct {
	at kafka.Instant
	id string
}

func (d deadline) compare(other deadline) int {
	return cmp.Or(cmp.Compare(d.at, other.at), cmp.Compare(d.id, other.id))
}

// Settings are the broker's settings of transactions.
type Settings struct {
	// TimeoutMaxMs is the longest that a producer may ask for.
	TimeoutMaxMs int64
	// ExpirationMs is after how long an id is forgotten that nobody uses.
	ExpirationMs int64
	// Version is the finalized level of transaction.version.
	Version int16
}

// Options is what a coordinator is made with.
type Options struct {
	// Settings are the broker's, as they are at present.
	Settings func() Settings
	// ProducerID returns an id that no producer has. ok is false while there is none at hand.
	ProducerID func() (id kafka.ProducerID, ok bool)
	// Decided is called when it is in the log what becomes of a transaction. Once that is durable,
	// its partitions are to be told, and each is to be given to Told.
	Decided func(End)
	// BatchBytesMax is the partition's max.message.bytes.
	BatchBytesMax func() int
}

// End is what the partitions of a transaction are to be told.
type End struct {
	ID string
	// ProducerID and Epoch are those of the markers.
	ProducerID kafka.ProducerID
	Epoch      kafka.ProducerEpoch
	Committed  bool
	Partitions []record.Partition
	// Version is the transaction.version by whose rules the transaction was ended.
	Version int16
}

// New makes a coordinator that knows of nothing.
func New(o Options) *Coordinator {
	return &Coordinator{options: o, ids: order.NewMap[string, *entry](cmp.Compare[string]),
		deadlines: order.NewMap[deadline, *entry](deadline.compare)}
}

// Parse implements coordinator.Machine.
func (c *Coordinator) Parse(key, value []byte) (coordinator.Record, error) {
	r, err := record.Parse(key, value)
	if errors.Is(err, record.ErrUnknown) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// Apply implements coordinator.Machine.
func (c *Coordinator) Apply(r coordinator.Record) {
	said := r.(*record.Transaction)
	e, known := c.ids.Get(said.ID)
	if known && e.due.id != "" {
		c.deadlines.Delete(e.due)
	}
	if said.Value == nil {
		c.ids.Delete(said.ID)
		return
	}
	if !known {
		e = &entry{id: said.ID}
		c.ids.Put(said.ID, e)
	}
	assert.That(!c.loaded || !known || e.value.ProducerID != said.Value.ProducerID ||
		e.value.Epoch <= said.Value.Epoch, "a producer epoch never decreases")
	e.value, e.untold, e.due = said.Value, nil, deadline{}
	if c.loaded {
		c.follow(e)
	}
}

// follow sees to what a new state asks for: a transaction that was decided on is to be ended, and
// an open one has its time.
func (c *Coordinator) follow(e *entry) {
	v := e.value
	switch {
	case v.State.Prepared():
		e.untold = slices.Clone(v.Partitions)
		c.options.Decided(End{ID: e.id, ProducerID: v.ProducerID, Epoch: v.Epoch,
			Committed: v.State == record.PrepareCommit, Partitions: v.Partitions, Version: v.Version})
	case v.State == record.Ongoing:
		// The wall clock says for how long it has been open. It may have jumped since.
		open := min(max(int64(c.moment.Wall-v.Begun), 0), int64(v.TimeoutMs))
		e.due = deadline{c.moment.Now.Plus(kafka.Milliseconds(int64(v.TimeoutMs) - open)), e.id}
		c.deadlines.Put(e.due, e)
	}
}

// Loaded implements coordinator.Machine.
func (c *Coordinator) Loaded(m coordinator.Moment) coordinator.Decision {
	assert.That(!c.loaded, "a coordinator is loaded once")
	c.loaded, c.moment = true, m
	for _, e := range c.ids.Entries() {
		c.follow(e)
	}
	return coordinator.Decision{}
}

// NextDeadline implements coordinator.Machine.
func (c *Coordinator) NextDeadline() kafka.Instant {
	if first, _, ok := c.deadlines.First(); ok {
		return first.at
	}
	return kafka.Never
}

// Handle decides on requests. Those about different ids are decided on together, as far as one
// batch holds what is to be written. The APIs are InitProducerId (0-5) of a transactional id,
// AddPartitionsToTxn (4-5) of one transaction, EndTxn (0-5), DescribeTransactions (0) and
// ListTransactions (0-2).
func (c *Coordinator) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	assert.That(c.loaded, "the coordinator is loaded before it is used")
	c.moment = m
	room := coordinator.NewRoom(&d, c.options.BatchBytesMax())
	named := map[string]bool{}
	for taken < len(requests) {
		id := idOf(requests[taken].Body)
		if taken > 0 && (id == "" || named[id]) {
			break
		}
		before := d
		value, answer := c.decide(requests[taken].Body)
		if value != nil {
			d.Write(c.record(id, value))
		}
		if taken > 0 && room.Full() {
			return before, taken
		}
		d.Answer(requests[taken].Ticket, answer)
		named[id] = true
		if taken++; id == "" {
			break
		}
	}
	return d, taken
}

// record is what is written of an id.
func (c *Coordinator) record(id string, value *record.Value) *record.Transaction {
	return &record.Transaction{ID: id, Value: value, Legacy: c.options.Settings().Version == 0}
}

// idOf is the transactional id that a request is about; "" for one about several or none.
func idOf(q kmsg.Request) string {
	switch q := q.(type) {
	case *kmsg.InitProducerIDRequest:
		return *q.TransactionalID
	case *kmsg.AddPartitionsToTxnRequest:
		return q.Transactions[0].TransactionalID
	case *kmsg.EndTxnRequest:
		return q.TransactionalID
	}
	return ""
}

// decide decides on one request. The value is what is to be written, nil if nothing is.
func (c *Coordinator) decide(q kmsg.Request) (value *record.Value, answer kmsg.Response) {
	switch q := q.(type) {
	case *kmsg.InitProducerIDRequest:
		return c.initProducerID(q)
	case *kmsg.AddPartitionsToTxnRequest:
		return c.addPartitions(&q.Transactions[0], q)
	case *kmsg.EndTxnRequest:
		return c.endTransaction(q)
	case *kmsg.DescribeTransactionsRequest:
		return nil, c.describe(q)
	case *kmsg.ListTransactionsRequest:
		return nil, c.list(q)
	}
	assert.Unreachable("the transaction coordinator receives only transaction requests")
	return nil, nil
}

// valueOf is what holds for an id; nil if it is not known.
func (c *Coordinator) valueOf(id string) *record.Value {
	if e, known := c.ids.Get(id); known {
		return e.value
	}
	return nil
}

// lastClientEpoch is the last epoch that a client is told. The next one is for the marker that
// fences it, and after that there is another producer id.
const lastClientEpoch kafka.ProducerEpoch = math.MaxInt16 - 1

// exhausted reports whether a producer id has no epoch left for another client.
func exhausted(epoch kafka.ProducerEpoch) bool { return epoch >= lastClientEpoch }
