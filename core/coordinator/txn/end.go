package txn

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// endTransaction decides on an EndTxn. The answer is given when the decision is durable, not when
// the partitions have been told.
//
// Up to version 4 the producer's epoch stays, and who repeats a request is told what has become of
// the last transaction:
//
//	          Empty      Ongoing        CompleteCommit  CompleteAbort    while it is being ended
//	commit    invalid    PrepareCommit  done            invalid          CONCURRENT_TRANSACTIONS
//	abort     invalid    PrepareAbort   invalid         done
//
// From version 5 on each transaction raises the epoch, and the answer says which producer id and
// epoch come next. Who repeats a request has the epoch before (KIP-890):
//
//	          Empty      Ongoing        CompleteCommit  CompleteAbort
//	commit    invalid    PrepareCommit  invalid         invalid
//	again     fenced     fenced         done            invalid
//	abort     PrepareAbort everywhere
//	again     fenced     fenced         invalid         done
func (c *Coordinator) endTransaction(q *kmsg.EndTxnRequest) (*record.Value, kmsg.Response) {
	answer := kmsg.NewPtrEndTxnResponse()
	answer.Version = q.Version
	v := c.valueOf(q.TransactionalID)
	var next *record.Value
	code := kafka.ErrInvalidProducerIDMapping
	switch {
	case q.TransactionalID == "":
		code = kafka.ErrInvalidRequest
	case v == nil:
	case q.Version < 5:
		next, code = c.endKeeping(v, q)
	default:
		next, code = c.endRaising(v, q)
		if code == kafka.None {
			told := v
			if next != nil {
				told = completed(next)
			}
			answer.ProducerID, answer.ProducerEpoch = int64(told.ProducerID), int16(told.Epoch)
		}
	}
	answer.ErrorCode = int16(code)
	return next, answer
}

// endKeeping ends a transaction whose producer keeps its epoch.
func (c *Coordinator) endKeeping(v *record.Value, q *kmsg.EndTxnRequest) (*record.Value,
	kafka.ErrorCode) {
	ended := record.CompleteAbort
	if q.Commit {
		ended = record.CompleteCommit
	}
	switch {
	case v.ProducerID != kafka.ProducerID(q.ProducerID):
		return nil, kafka.ErrInvalidProducerIDMapping
	case v.Epoch != kafka.ProducerEpoch(q.ProducerEpoch):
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

// endRaising ends a transaction, and its producer gets the next epoch.
func (c *Coordinator) endRaising(v *record.Value, q *kmsg.EndTxnRequest) (*record.Value,
	kafka.ErrorCode) {
	id, epoch := kafka.ProducerID(q.ProducerID), kafka.ProducerEpoch(q.ProducerEpoch)
	// An end that kept the epoch was an old client's: who has the epoch before is its zombie.
	ended := (v.State == record.CompleteCommit || v.State == record.CompleteAbort) &&
		v.Version >= epochBumpVersion
	// The producer has not heard that its last transaction was ended.
	again := ended && (id == v.ProducerID && epoch == v.Epoch-1 && v.Epoch <= lastClientEpoch ||
		id == v.PreviousProducerID && epoch == lastClientEpoch && v.Epoch == 0 && id != v.ProducerID)
	switch {
	case v.State.Prepared(): // before anything else: the producer may have its next id already
		return nil, kafka.ErrConcurrentTransactions
	case again && (v.State == record.CompleteCommit) == q.Commit:
		return nil, kafka.None
	case again:
		return nil, kafka.ErrInvalidTxnState
	case id != v.ProducerID:
		return nil, kafka.ErrInvalidProducerIDMapping
	case epoch != v.Epoch:
		return nil, kafka.ErrProducerFenced
	case q.Commit && v.State != record.Ongoing:
		return nil, kafka.ErrInvalidTxnState
	}
	next := c.prepared(v, q.Commit)
	if exhausted(v.Epoch) {
		after, ok := c.options.ProducerID()
		if !ok {
			return nil, kafka.ErrCoordinatorLoadInProgress
		}
		next.NextProducerID = after
	}
	next.Version, next.LastEpoch, next.Epoch = epochBumpVersion, v.Epoch, v.Epoch+1
	return next, kafka.None
}

// epochBumpVersion is the transaction.version since which each transaction has an epoch of its own.
const epochBumpVersion = 2

// prepared is the decision on a transaction. One that nobody has begun begins and ends with it.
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

// completed is the value when all partitions have been told. If the producer's epochs are used up
// it has its next id from then on.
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

// Told notes that a partition has the end marker of a transaction, or is not there any more. When
// all are told, Complete has something to decide.
func (c *Coordinator) Told(end *End, p record.Partition) {
	e := c.ending(end)
	if e == nil {
		return
	}
	if i, found := slices.BinarySearchFunc(e.untold, p, record.Partition.Compare); found {
		e.untold = slices.Delete(e.untold, i, i+1)
	}
}

// ending finds the transaction that an End is of; nil if it is over.
func (c *Coordinator) ending(end *End) *entry {
	e, known := c.ids.Get(end.ID)
	if !known || !e.value.State.Prepared() || e.value.ProducerID != end.ProducerID ||
		e.value.Epoch != end.Epoch {
		return nil
	}
	return e
}

// Complete decides on what is to be written when all partitions of a transaction have been told.
func (c *Coordinator) Complete(m coordinator.Moment, end *End) (d coordinator.Decision) {
	c.moment = m
	if e := c.ending(end); e != nil && len(e.untold) == 0 {
		next := completed(e.value)
		next.Updated = m.Wall
		d.Write(c.record(e.id, next))
	}
	return d
}

// Expire implements coordinator.Machine: transactions whose time is over are aborted, and their
// producers fenced.
func (c *Coordinator) Expire(m coordinator.Moment) (d coordinator.Decision) {
	c.moment = m
	room := coordinator.NewRoom(&d, c.options.BatchBytesMax())
	for at, e := range c.deadlines.Entries() {
		if at.at > m.Now || room.Full() {
			break
		}
		d.Write(c.record(e.id, c.fence(e.value)))
	}
	return d
}

// CleanUp forgets ids that nobody has used for so long as the settings say. Source: KIP-98.
func (c *Coordinator) CleanUp(m coordinator.Moment) (d coordinator.Decision) {
	c.moment = m
	before := m.Wall - kafka.Timestamp(c.options.Settings().ExpirationMs)
	room := coordinator.NewRoom(&d, c.options.BatchBytesMax())
	seen := 0
	for id, e := range c.ids.From(c.cleaning) {
		if seen++; seen > cleanedMax || room.Full() {
			c.cleaning, d.More = id, true
			return d
		}
		v := e.value
		if v.State != record.Ongoing && !v.State.Prepared() && v.Updated <= before {
			d.Write(&record.Transaction{ID: id})
		}
	}
	c.cleaning = ""
	return d
}

// cleanedMax is how many ids one step of CleanUp looks at.
const cleanedMax = 10_000
