package txn

import (
	"cmp"
	"errors"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Coordinator manages the transactional IDs of one __transaction_state partition.
type Coordinator struct {
	options Options
	ids     *order.Map[string, *entry]
	// deadlines holds the timeouts of open transactions.
	deadlines *order.Map[deadline, *entry]
	// moment is the time of the current step.
	moment coordinator.Moment
	loaded bool
	// cleanUpFrom is the ID at which CleanUp resumes.
	cleanUpFrom string
	// completing counts the prepared transactions. expiredAt is the time of the last Expire.
	completing int
	expiredAt  kafka.Instant
	memory     memory
}

var _ coordinator.Verifier = (*Coordinator)(nil)

// entry is the state of one transactional ID.
type entry struct {
	id    string
	value *record.Value
	// marked[i] is set once value.Partitions[i] of a prepared transaction has its marker.
	// pendingMarkers counts the others.
	marked         []bool
	pendingMarkers int
	due            deadline
	// legacy is set if the record's format has no tagged fields.
	legacy bool
}

type deadline struct {
	at kafka.Instant
	id string
}

func (d deadline) compare(other deadline) int {
	return cmp.Or(cmp.Compare(d.at, other.at), cmp.Compare(d.id, other.id))
}

// Settings holds the broker's transaction settings.
type Settings struct {
	// TimeoutMaxMs is the longest transaction timeout that a producer may request.
	TimeoutMaxMs int64
	// ExpirationMs is the idle time after which a transactional ID is deleted.
	ExpirationMs int64
	// Version is the finalized level of transaction.version.
	Version int16
}

// Options configures a Coordinator.
type Options struct {
	// Settings returns the broker's current settings.
	Settings func() Settings
	// ProducerID allocates a producer ID. ok is false if none is available yet.
	ProducerID func() (id kafka.ProducerID, ok bool)
	// Decided is called when a Prepare record is applied. Once that record is durable, the caller
	// writes the markers and calls MarkerWritten for each partition.
	Decided func(End)
	// BatchBytesMax returns the partition's max.message.bytes.
	BatchBytesMax func() int
}

// End describes the markers to write for a transaction.
type End struct {
	ID string
	// ProducerID and Epoch are written into the markers.
	ProducerID kafka.ProducerID
	Epoch      kafka.ProducerEpoch
	Committed  bool
	Partitions []record.Partition
	// Version is the transaction.version under which the transaction ended.
	Version int16
}

// New returns an empty coordinator.
func New(o Options) *Coordinator {
	return &Coordinator{options: o, ids: order.NewMap[string, *entry](cmp.Compare[string]),
		deadlines: order.NewMap[deadline, *entry](deadline.compare),
		memory:    memory{account: new(budget.Account)}}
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
	txn := r.(*record.Transaction)
	c.count(txn.ID, c.valueOf(txn.ID), txn.Value)
	e, known := c.ids.Get(txn.ID)
	if known && e.due.id != "" {
		c.deadlines.Delete(e.due)
	}
	if txn.Value == nil {
		c.ids.Delete(txn.ID)
		return
	}
	if !known {
		e = &entry{id: txn.ID}
		c.ids.Put(txn.ID, e)
	}
	assert.That(!c.loaded || !known || e.value.ProducerID != txn.Value.ProducerID ||
		e.value.Epoch <= txn.Value.Epoch, "a producer epoch never decreases")
	due := e.due
	*e = entry{id: e.id, value: txn.Value, legacy: txn.Legacy}
	if due.id != "" && txn.Value.State == record.Ongoing {
		// The transaction continues. Its deadline is monotonic, and unaffected by the wall clock.
		e.due = due
		c.deadlines.Put(due, e)
	} else if c.loaded {
		c.onTransition(e)
	}
}

// onTransition requests the markers of a prepared transaction, or starts the timeout of an open
// one.
func (c *Coordinator) onTransition(e *entry) {
	v := e.value
	switch {
	case v.State.Prepared():
		e.marked = make([]bool, len(v.Partitions))
		e.pendingMarkers = len(v.Partitions)
		c.options.Decided(End{ID: e.id, ProducerID: v.ProducerID, Epoch: v.Epoch,
			Committed: v.State == record.PrepareCommit, Partitions: v.Partitions, Version: v.Version})
	case v.State == record.Ongoing:
		// Clamp the elapsed time, because the wall clock may have jumped.
		elapsed := min(max(int64(c.moment.Expiry()-v.Begun), 0), int64(v.TimeoutMs))
		e.due = deadline{c.moment.Now.Plus(kafka.Milliseconds(int64(v.TimeoutMs) - elapsed)), e.id}
		c.deadlines.Put(e.due, e)
	}
}

// Loaded implements coordinator.Machine.
func (c *Coordinator) Loaded(m coordinator.Moment) coordinator.Decision {
	assert.That(!c.loaded, "a coordinator is loaded once")
	c.loaded, c.moment = true, m
	for _, e := range c.ids.Entries() {
		c.onTransition(e)
	}
	return coordinator.Decision{}
}

// NextDeadline implements coordinator.Machine.
func (c *Coordinator) NextDeadline() kafka.Instant {
	first, _, ok := c.deadlines.First()
	if !ok {
		return kafka.Never
	}
	if c.completing >= timeoutsPerStep {
		return max(first.at, c.expiredAt.Plus(timeoutPause))
	}
	return first.at
}

// KeyOf returns a request's transactional ID, or "". Requests for different IDs may be reordered.
func (c *Coordinator) KeyOf(q kmsg.Request) string { return idOf(q) }

// Handle batches requests for distinct transactional IDs, as long as their records fit in one
// batch. The supported APIs and versions are InitProducerId (0-5) with a transactional ID,
// AddPartitionsToTxn (4-5) for one transaction, EndTxn (0-5), DescribeTransactions (0) and
// ListTransactions (0-2).
func (c *Coordinator) Handle(m coordinator.Moment, requests []coordinator.Request) (
	d coordinator.Decision, taken int) {
	assert.That(c.loaded, "the coordinator is loaded before it is used")
	c.moment = m
	capacity := coordinator.NewCapacity(&d, c.options.BatchBytesMax())
	seen := map[string]bool{}
	c.memory.claimed = 0
	for taken < len(requests) {
		id := idOf(requests[taken].Body)
		if taken > 0 && (id == "" || seen[id]) {
			break
		}
		before := d
		value, response := c.decide(requests[taken].Body)
		if value != nil {
			d.Write(c.record(id, value))
		}
		if taken > 0 && capacity.Full() {
			return before, taken
		}
		d.Respond(requests[taken].Ticket, response)
		seen[id] = true
		if taken++; id == "" {
			break
		}
	}
	return d, taken
}

// record returns the log record for a transactional ID.
func (c *Coordinator) record(id string, value *record.Value) *record.Transaction {
	return &record.Transaction{ID: id, Value: value, Legacy: c.options.Settings().Version == 0}
}

// idOf returns a request's transactional ID, or "" if it has none or several.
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

// decide handles one request and returns the value to write, or nil.
func (c *Coordinator) decide(q kmsg.Request) (value *record.Value, response kmsg.Response) {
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

// valueOf returns the state of a transactional ID, or nil if it is unknown.
func (c *Coordinator) valueOf(id string) *record.Value {
	if e, known := c.ids.Get(id); known {
		return e.value
	}
	return nil
}

// lastClientEpoch is the highest epoch given to a client. The epoch above it is reserved for the
// marker that fences the client. A producer that needs a higher epoch gets a new producer ID
// instead.
const lastClientEpoch kafka.ProducerEpoch = math.MaxInt16 - 1

// exhausted reports whether a producer ID has run out of client epochs.
func exhausted(epoch kafka.ProducerEpoch) bool { return epoch >= lastClientEpoch }

// isFenced reports whether a request may not use an epoch. A transaction in the reserved epoch
// could never end, because its marker would need a higher one.
func isFenced(v *record.Value, epoch kafka.ProducerEpoch) bool {
	return epoch != v.Epoch || epoch > lastClientEpoch
}
