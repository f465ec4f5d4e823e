package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionBackgroundStates returns the states that may result from one background event before
// x's response. It considers the transactions for which include returns true. The events are:
//   - The transaction's markers are written and it completes.
//   - The transaction times out: it is aborted and its producer is fenced.
//   - The transactional ID expires after transactional.id.expiration.ms without use.
func (k *Kafka) transactionBackgroundStates(x *Exchange, include func(*Transaction) bool) []*Kafka {
	var all []*Kafka
	for i, t := range k.Transactions {
		if happens := k.transactionDue(i, x); happens != nil && include(t) {
			next := copyOf(k)
			happens(next)
			all = append(all, next)
		}
	}
	return all
}

// transactionDue returns the background event that may have occurred in a transaction, or nil.
func (k *Kafka) transactionDue(i int, x *Exchange) func(*Kafka) {
	switch t := k.Transactions[i]; {
	case t.prepared():
		return func(k *Kafka) { k.complete(k.Transactions[i]) }
	case t.State == Ongoing && t.mayHaveTimedOut(x):
		return func(k *Kafka) { k.fence(x, k.Transactions[i]) }
	case t.State != Ongoing &&
		int64(k.Peak-t.UsedWall) >= k.Setting("transactional.id.expiration.ms"):
		return func(k *Kafka) { k.Transactions = slices.Delete(k.Transactions, i, i+1) }
	}
	return nil
}

// commitsDue returns the background events of the transactions with pending offsets in a group.
func (k *Kafka) commitsDue(g *Group, x *Exchange) []func(*Kafka, *Group) {
	var all []func(*Kafka, *Group)
	for i, t := range k.Transactions {
		happens := k.transactionDue(i, x)
		if happens != nil && slices.ContainsFunc(g.Open,
			func(o *OpenOffset) bool { return o.Transaction == t.ID }) {
			all = append(all, func(k *Kafka, _ *Group) { happens(k) })
		}
	}
	return all
}

// mayHaveTimedOut reports whether a transaction may have timed out before x's response.
func (t *Transaction) mayHaveTimedOut(x *Exchange) bool {
	clock := max(t.Clock, x.WallUntil) // the clock may have jumped since the last response
	return t.Until <= x.Returned || int64(clock-t.BegunFrom) >= int64(t.TimeoutMillis)
}

// idsIn returns the transactional IDs in a request. all is set if the request concerns every ID.
func idsIn(request kmsg.Request) (ids []string, all bool) {
	switch q := request.(type) {
	case *kmsg.InitProducerIDRequest:
		if q.TransactionalID != nil {
			ids = append(ids, *q.TransactionalID)
		}
	case *kmsg.ProduceRequest:
		if q.TransactionID != nil {
			ids = append(ids, *q.TransactionID)
		}
	case *kmsg.AddPartitionsToTxnRequest:
		ids = append(ids, q.TransactionalID)
		for _, t := range q.Transactions {
			ids = append(ids, t.TransactionalID)
		}
	case *kmsg.AddOffsetsToTxnRequest:
		ids = append(ids, q.TransactionalID)
	case *kmsg.EndTxnRequest:
		ids = append(ids, q.TransactionalID)
	case *kmsg.TxnOffsetCommitRequest:
		ids = append(ids, q.TransactionalID)
	case *kmsg.DescribeTransactionsRequest:
		ids = q.TransactionalIDs
	case *kmsg.ListTransactionsRequest:
		return nil, true
	}
	return ids, false
}

// hasForeignID reports whether a request names a transactional ID that the client does not own.
// Such IDs are added to OtherIDs and no longer checked.
func (k *Kafka) hasForeignID(request kmsg.Request) (some bool) {
	ids, _ := idsIn(request)
	for _, id := range ids {
		if id == "" || k.Owns(id) {
			continue
		}
		if some = true; !slices.Contains(k.OtherIDs, id) {
			k.OtherIDs = append(k.OtherIDs, id)
		}
	}
	return some
}

// isAboutTransaction reports whether a request's response may depend on a transaction's outcome: it
// names the transactional ID, or a partition or group that the transaction writes to.
func (k *Kafka) isAboutTransaction(request kmsg.Request, t *Transaction) bool {
	if ids, all := idsIn(request); all || slices.Contains(ids, t.ID) {
		return true
	}
	writes := func(p TopicPartition) bool { return t.has(p) }
	for _, g := range k.Groups {
		if depends(request, g.Name) && writes(k.offsetsPartition(g.Name)) {
			return true
		}
	}
	switch request.(type) {
	case *kmsg.FetchRequest, *kmsg.ProduceRequest, *kmsg.DeleteRecordsRequest,
		*kmsg.ListOffsetsRequest, *kmsg.OffsetForLeaderEpochRequest, *kmsg.DescribeProducersRequest:
	default:
		return false
	}
	if fetch, is := request.(*kmsg.FetchRequest); is && fetch.SessionEpoch > 0 {
		return true // an incremental fetch also reads partitions that it does not list
	}
	requested := k.partitionsIn(request)
	return slices.ContainsFunc(t.Partitions, func(p TopicPartition) bool {
		at := k.topic(p.Topic).partition(p.Partition)
		return at != nil && slices.Contains(requested, at)
	})
}

// mayMatterToTransactions reports whether x's response may change if the request late, which was
// sent but has not been applied yet, is applied before x. It returns true if late is not a
// transactional request.
func (k *Kafka) mayMatterToTransactions(late, x *Exchange) bool {
	switch late.Request.(type) {
	case *kmsg.InitProducerIDRequest, *kmsg.AddPartitionsToTxnRequest, *kmsg.AddOffsetsToTxnRequest,
		*kmsg.EndTxnRequest, *kmsg.TxnOffsetCommitRequest:
	default:
		return true
	}
	ids, _ := idsIn(late.Request)
	requested, all := idsIn(x.Request)
	return all || slices.ContainsFunc(ids, func(id string) bool {
		t := k.transaction(id)
		return slices.Contains(requested, id) || t != nil && k.isAboutTransaction(x.Request, t)
	})
}

// mayDoAgain reports whether an unanswered InitProducerId may be applied a second time. If the
// request aborts an open transaction, the broker waits for the abort and then retries the request
// itself.
func (k *Kafka) mayDoAgain(x *Exchange) bool {
	q, inits := x.Request.(*kmsg.InitProducerIDRequest)
	return inits && x.Seen == nil && q.TransactionalID != nil &&
		k.transaction(*q.TransactionalID).prepared()
}

// withLastCompleted returns a copy of the state in which the producer's last transaction completes
// before x writes. It returns nil if that transaction is not completing. Both cases must be kept,
// because a duplicate batch gets the same response in the old transaction and in the new one.
func (k *Kafka) withLastCompleted(x *Exchange) *Kafka {
	switch x.Request.(type) {
	case *kmsg.ProduceRequest, *kmsg.TxnOffsetCommitRequest:
	default:
		return nil
	}
	ids, _ := idsIn(x.Request)
	if len(ids) == 0 || !k.transaction(ids[0]).prepared() {
		return nil
	}
	other := copyOf(k)
	t := other.transaction(ids[0])
	other.complete(t)
	t.Meanwhile = true
	return other
}

// withMarkersOwed handles a Produce x that waits for the previous transaction's markers while
// another Produce is pipelined after it. That second request may reach a partition before the
// transaction marker does. withMarkersOwed returns a copy of the state in which the markers stay
// pending for one more response, or nil if this case does not apply.
func (k *Kafka) withMarkersOwed(x *Exchange) *Kafka {
	ids, _ := idsIn(x.Request)
	if !x.Overlapped || !slices.ContainsFunc(k.Transactions, func(t *Transaction) bool {
		return len(t.Owed) > 0 || t.prepared() && slices.Contains(ids, t.ID)
	}) {
		return nil
	}
	other := copyOf(k)
	other.KeepsOwed = true
	return other
}

// partlyAppliedStates returns the states in which x has added one more partition to its transaction
// but has not written anything yet. It includes only states in which the transaction may time out
// before x continues.
func (k *Kafka) partlyAppliedStates(x *Exchange) (all []*Kafka) {
	ids, _ := idsIn(x.Request)
	if len(ids) == 0 || !slices.Contains(k.Late, x) {
		return nil
	}
	inDoubt := *x
	inDoubt.Seen = nil
	parts := []*Exchange{&inDoubt}
	if q, produces := x.Request.(*kmsg.ProduceRequest); produces {
		parts = partsOfProduce(&inDoubt, q)
	}
	for _, part := range parts {
		entered := k.withOnlyPartitionsAdded(part)
		if entered == nil {
			continue
		}
		if t := entered.transaction(ids[0]); t != nil && t.State == Ongoing && t.mayHaveTimedOut(x) {
			all = append(all, entered)
		}
	}
	return all
}

// withOnlyPartitionsAdded returns a copy of the state in which an unanswered request has added its
// partitions to the transaction but written nothing, since the broker may crash in between. The
// request stays in flight. It returns nil if the request has no such step.
func (k *Kafka) withOnlyPartitionsAdded(x *Exchange) *Kafka {
	switch q := x.Request.(type) {
	case *kmsg.ProduceRequest:
		if q.TransactionID == nil || q.Version < 12 {
			return nil
		}
	case *kmsg.TxnOffsetCommitRequest:
		if q.Version < 5 {
			return nil
		}
	default:
		return nil
	}
	if x.Seen != nil || x.Silent {
		return nil
	}
	other, half := copyOf(k), *x
	half.Enters = true
	if other.do(&half); digestOf(other) == digestOf(k) {
		return nil
	}
	return other
}

// reloadTransactions applies a broker restart. Apache Kafka does not persist Transaction.LastEpoch.
// The record that completed the last transaction may have been lost, in which case the
// coordinator writes that transaction's markers again.
func (k *Kafka) reloadTransactions() {
	for _, t := range k.Transactions {
		if k.Broker.Apache {
			t.LastEpoch = int16(kafka.NoProducerEpoch)
		}
		switch t.State {
		case CompleteCommit:
			t.State, t.Partitions = PrepareCommit, t.Last
		case CompleteAbort:
			t.State, t.Partitions = PrepareAbort, t.Last
		}
		for _, p := range t.Partitions {
			at := k.topic(p.Topic).partition(p.Partition)
			if t.prepared() && at != nil {
				at.Log.Ending = append(at.Log.Ending, End{Transaction: t.ID, Producer: t.Producer,
					Epoch: t.Epoch, Commit: t.State == PrepareCommit, CoordinatorEpoch: -1, Again: true})
			}
		}
	}
}
