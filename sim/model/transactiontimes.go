package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionsPass are the states that this one may have become by itself when a request was
// answered, each by one thing that happened to one of the transactions that are looked at:
//   - All partitions have been told of its end.
//   - Its time is over: it is aborted, and its producer fenced.
//   - Nobody has used the id for transactional.id.expiration.ms: it is forgotten.
func (k *Kafka) transactionsPass(x *Exchange, looksAt func(*Transaction) bool) []*Kafka {
	var all []*Kafka
	for i, t := range k.Transactions {
		if happens := k.transactionDue(i, x); happens != nil && looksAt(t) {
			next := copyOf(k)
			happens(next)
			all = append(all, next)
		}
	}
	return all
}

// transactionDue is what may have become of a transaction by itself; nil if nothing can.
func (k *Kafka) transactionDue(i int, x *Exchange) func(*Kafka) {
	switch t := k.Transactions[i]; {
	case t.prepared():
		return func(k *Kafka) { k.complete(k.Transactions[i]) }
	case t.State == Ongoing && t.isOver(x):
		return func(k *Kafka) { k.fence(x, k.Transactions[i]) }
	case t.State != Ongoing &&
		int64(k.Peak-t.UsedWall) >= k.Setting("transactional.id.expiration.ms"):
		return func(k *Kafka) { k.Transactions = slices.Delete(k.Transactions, i, i+1) }
	}
	return nil
}

// commitsDue is what may have become of the transactions that have committed offsets in a group.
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

// isOver reports whether the time of a transaction may be over when a request is answered.
func (t *Transaction) isOver(x *Exchange) bool {
	clock := max(t.Clock, x.WallUntil) // which may have jumped since the last answer
	return t.Until <= x.Returned || int64(clock-t.BegunFrom) >= int64(t.TimeoutMillis)
}

// idsIn are the transactional ids that a request names. all is set for one about all there are.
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

// namesOthers reports whether a request names a transactional id that is not the client's own. What
// is said of that from then on is not judged.
func (k *Kafka) namesOthers(request kmsg.Request) (some bool) {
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

// isAboutTransaction reports whether the answer to a request may depend on what becomes of a
// transaction: it names the id, or something that the transaction writes to.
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
		return true // the session knows more partitions
	}
	asked := k.partitionsIn(request)
	return slices.ContainsFunc(t.Partitions, func(p TopicPartition) bool {
		at := k.topic(p.Topic).partition(p.Partition)
		return at != nil && slices.Contains(asked, at)
	})
}

// mayMatterToTransactions reports whether it may make a difference to an answer if a late request
// about a transactional id was done before.
func (k *Kafka) mayMatterToTransactions(late, x *Exchange) bool {
	switch late.Request.(type) {
	case *kmsg.InitProducerIDRequest, *kmsg.AddPartitionsToTxnRequest, *kmsg.AddOffsetsToTxnRequest,
		*kmsg.EndTxnRequest, *kmsg.TxnOffsetCommitRequest:
	default:
		return true
	}
	ids, _ := idsIn(late.Request)
	asked, all := idsIn(x.Request)
	return all || slices.ContainsFunc(ids, func(id string) bool {
		t := k.transaction(id)
		return slices.Contains(asked, id) || t != nil && k.isAboutTransaction(x.Request, t)
	})
}

// mayDoAgain reports whether a request without an answer may be done once more, after it has
// aborted a transaction: the broker waits for that.
func (k *Kafka) mayDoAgain(x *Exchange) bool {
	q, inits := x.Request.(*kmsg.InitProducerIDRequest)
	return inits && x.Seen == nil && q.TransactionalID != nil &&
		k.transaction(*q.TransactionalID).prepared()
}

// withLastEnded is the same state with the producer's last transaction complete, before it writes
// again; nil if that is not open. A batch that comes again belongs to the one transaction or the
// next, and the answer is the same.
func (k *Kafka) withLastEnded(x *Exchange) *Kafka {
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

// withMarkersOwed is the same state, in which the Produce behind this one may come to a partition
// before an end marker that this one waits for; nil if that is not open.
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

// entriesPass are the states in which a request that was answered has only had one more partition
// enter its transaction so far, if the time of that may be over before the request goes on.
func (k *Kafka) entriesPass(x *Exchange) (all []*Kafka) {
	ids, _ := idsIn(x.Request)
	if len(ids) == 0 || !slices.Contains(k.Late, x) {
		return nil
	}
	unanswered := *x
	unanswered.Seen = nil
	parts := []*Exchange{&unanswered}
	if q, produces := x.Request.(*kmsg.ProduceRequest); produces {
		parts = partsOfProduce(&unanswered, q)
	}
	for _, part := range parts {
		entered := k.withOnlyEntered(part)
		if entered == nil {
			continue
		}
		if t := entered.transaction(ids[0]); t != nil && t.State == Ongoing && t.isOver(x) {
			all = append(all, entered)
		}
	}
	return all
}

// withOnlyEntered is the same state with the first half of a request without an answer done, and
// the request still under way: what it is about to write is in its transaction. The broker may end
// before it is written. It is nil for a request that has no such half.
func (k *Kafka) withOnlyEntered(x *Exchange) *Kafka {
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

// reloadTransactions takes in that a process of the broker has begun: which epoch came before a
// producer's is not written down, and that the last transaction is complete may be lost. Then it is
// ended once more.
func (k *Kafka) reloadTransactions() {
	for _, t := range k.Transactions {
		t.LastEpoch = int16(kafka.NoProducerEpoch)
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
