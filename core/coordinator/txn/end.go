package txn

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// endTransaction handles an EndTxn. It responds once the Prepare record is durable, without waiting
// for the markers. While a transaction is prepared, requests get CONCURRENT_TRANSACTIONS.
//
// The tables give the result of each request (row) in each state (column). "invalid" is
// INVALID_TXN_STATE, "fenced" is PRODUCER_FENCED, and "done" is success without a new record. Up to
// version 4 the epoch stays the same, and a retry gets the outcome of the last transaction:
//
//	          Empty      Ongoing        CompleteCommit  CompleteAbort
//	commit    invalid    PrepareCommit  done            invalid
//	abort     invalid    PrepareAbort   invalid         done
//
// From version 5 each transaction bumps the epoch, and the response has the next producer ID and
// epoch. A retry has the previous epoch (KIP-890):
//
//	          Empty      Ongoing        CompleteCommit  CompleteAbort
//	commit    invalid    PrepareCommit  invalid         invalid
//	 retry    fenced     fenced         done            invalid
//	abort     PrepareAbort in every state
//	 retry    fenced     fenced         invalid         done
func (c *Coordinator) endTransaction(q *kmsg.EndTxnRequest) (*record.Value, kmsg.Response) {
	response := kmsg.NewPtrEndTxnResponse()
	response.Version = q.Version
	v := c.valueOf(q.TransactionalID)
	var next *record.Value
	code := kafka.ErrInvalidProducerIDMapping
	switch {
	case q.TransactionalID == "":
		code = kafka.ErrInvalidRequest
	case v == nil:
	case q.Version < 5:
		next, code = c.endWithoutEpochBump(v, q)
	default:
		next, code = c.endWithEpochBump(v, q)
		if code == kafka.None {
			final := v
			if next != nil {
				final = completed(next)
			}
			response.ProducerID, response.ProducerEpoch = int64(final.ProducerID), int16(final.Epoch)
		}
	}
	response.ErrorCode = int16(code)
	return next, response
}

// endWithoutEpochBump handles EndTxn up to version 4.
func (c *Coordinator) endWithoutEpochBump(v *record.Value, q *kmsg.EndTxnRequest) (*record.Value,
	kafka.ErrorCode) {
	ended := record.CompleteAbort
	if q.Commit {
		ended = record.CompleteCommit
	}
	switch {
	case v.ProducerID != kafka.ProducerID(q.ProducerID):
		return nil, kafka.ErrInvalidProducerIDMapping
	case isFenced(v, kafka.ProducerEpoch(q.ProducerEpoch)):
		return nil, kafka.ErrProducerFenced
	case v.State.Prepared():
		return nil, kafka.ErrConcurrentTransactions
	case v.State == ended:
		return nil, kafka.None
	case v.State != record.Ongoing:
		return nil, kafka.ErrInvalidTxnState
	}
	next := c.prepared(v, q.Commit)
	next.Version = 0
	return next, kafka.None
}

// endWithEpochBump handles EndTxn from version 5.
func (c *Coordinator) endWithEpochBump(v *record.Value, q *kmsg.EndTxnRequest) (*record.Value,
	kafka.ErrorCode) {
	id, epoch := kafka.ProducerID(q.ProducerID), kafka.ProducerEpoch(q.ProducerEpoch)
	// Treat a request with the previous epoch as a retry only if the last transaction bumped the
	// epoch. If that transaction ended without a bump (an old client), the request comes from a
	// zombie.
	ended := (v.State == record.CompleteCommit || v.State == record.CompleteAbort) &&
		v.Version >= epochBumpVersion
	// A retry comes from a producer that missed the response to its last EndTxn.
	retry := ended && (id == v.ProducerID && epoch == v.Epoch-1 && v.Epoch <= lastClientEpoch ||
		id == v.PreviousProducerID && epoch == lastClientEpoch && v.Epoch == 0 && id != v.ProducerID)
	switch {
	case v.State.Prepared(): // Check this first: the producer may already use NextProducerID.
		return nil, kafka.ErrConcurrentTransactions
	case retry && (v.State == record.CompleteCommit) == q.Commit:
		return nil, kafka.None
	case retry:
		return nil, kafka.ErrInvalidTxnState
	case id != v.ProducerID:
		return nil, kafka.ErrInvalidProducerIDMapping
	case isFenced(v, epoch):
		return nil, kafka.ErrProducerFenced
	case q.Commit && v.State != record.Ongoing:
		return nil, kafka.ErrInvalidTxnState
	}
	next := c.prepared(v, q.Commit)
	if exhausted(v.Epoch) {
		nextID, ok := c.options.ProducerID()
		if !ok {
			return nil, kafka.ErrCoordinatorLoadInProgress
		}
		next.NextProducerID = nextID
	}
	next.Version, next.LastEpoch, next.Epoch = epochBumpVersion, v.Epoch, v.Epoch+1
	return next, kafka.None
}

// epochBumpVersion is the first transaction.version in which each transaction bumps the epoch.
const epochBumpVersion = 2

// prepared returns a copy of v in PrepareCommit or PrepareAbort. If no transaction is ongoing, it
// prepares an empty transaction.
func (c *Coordinator) prepared(v *record.Value, commit bool) *record.Value {
	next := *v
	next.State, next.Updated = record.PrepareAbort, c.moment.Wall
	if commit {
		next.State = record.PrepareCommit
	}
	if v.State != record.Ongoing {
		next.Partitions, next.Begun = nil, c.moment.Wall
	}
	return &next
}

// completed returns the state that follows the prepared state v once all markers are written. If
// the producer's epochs are exhausted, the new state has its next producer ID.
func completed(v *record.Value) *record.Value {
	next := *v
	next.State = record.CompleteAbort
	if v.State == record.PrepareCommit {
		next.State = record.CompleteCommit
	}
	next.Partitions, next.PreviousProducerID = nil, v.ProducerID
	if v.NextProducerID != kafka.NoProducerID {
		next.ProducerID, next.Epoch, next.NextProducerID = v.NextProducerID, 0, kafka.NoProducerID
	}
	return &next
}

// MarkerWritten records that a partition has its marker or no longer exists. Call Complete after
// the last partition.
func (c *Coordinator) MarkerWritten(end *End, p record.Partition) {
	e := c.preparedEntry(end)
	if e == nil {
		return
	}
	i, found := slices.BinarySearchFunc(e.value.Partitions, p, record.Partition.Compare)
	if found && !e.marked[i] {
		e.marked[i] = true
		e.pendingMarkers--
	}
}

// preparedEntry returns the prepared transaction that end refers to, or nil if it has completed.
func (c *Coordinator) preparedEntry(end *End) *entry {
	e, known := c.ids.Get(end.ID)
	if !known || !e.value.State.Prepared() || e.value.ProducerID != end.ProducerID ||
		e.value.Epoch != end.Epoch {
		return nil
	}
	return e
}

// Complete writes the Complete record if all partitions have their markers.
func (c *Coordinator) Complete(m coordinator.Moment, end *End) (d coordinator.Decision) {
	c.moment = m
	if e := c.preparedEntry(end); e != nil && e.pendingMarkers == 0 {
		next := completed(e.value)
		next.Updated = m.Wall
		d.Write(c.record(e.id, next))
	}
	return d
}

// Mass timeouts must not queue their markers ahead of everyone else's. A step aborts at most
// timeoutsPerStep transactions. While that many are completing, the next step waits, but only for
// timeoutPause: an offline partition can delay a completion indefinitely.
const (
	timeoutsPerStep = 16
	timeoutPause    = time.Second
)

// Expire implements coordinator.Machine. It aborts timed-out transactions and fences their
// producers.
func (c *Coordinator) Expire(m coordinator.Moment) (d coordinator.Decision) {
	c.moment = m
	capacity := coordinator.NewCapacity(&d, c.options.BatchBytesMax())
	c.expiredAt = m.Now
	for at, e := range c.deadlines.Entries() {
		if at.at > m.Now || capacity.Full() || len(d.Records) == timeoutsPerStep {
			break
		}
		if len(d.Records) > 0 && !c.fits(e.id, e.value, c.options.BatchBytesMax()/2) {
			break
		}
		d.Write(c.record(e.id, c.fence(e.value)))
	}
	return d
}

// CleanUp deletes transactional IDs that have been idle for ExpirationMs. Source: KIP-98.
func (c *Coordinator) CleanUp(m coordinator.Moment) (d coordinator.Decision) {
	c.moment = m
	lifetimeMs := c.options.Settings().ExpirationMs
	capacity := coordinator.NewCapacity(&d, c.options.BatchBytesMax())
	seen := 0
	for id, e := range c.ids.From(c.cleanUpFrom) {
		if seen++; seen > cleanUpScanMax || capacity.Full() {
			c.cleanUpFrom, d.More = id, true
			return d
		}
		v := e.value
		if v.State != record.Ongoing && !v.State.Prepared() && m.AgeMs(v.Updated) >= lifetimeMs {
			d.Write(&record.Transaction{ID: id})
		}
	}
	c.cleanUpFrom = ""
	return d
}

// cleanUpScanMax limits the IDs scanned per CleanUp.
const cleanUpScanMax = 10_000
