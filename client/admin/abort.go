package admin

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// OpenTransactionAt finds the open transaction that begins at an offset of a partition.
func OpenTransactionAt(
	ctx context.Context, adm *kadm.Client, topic string, partition int32, startOffset int64,
) (open kadm.DescribedProducer, found bool, err error) {
	all, err := OpenTransactions(ctx, adm, kadm.TopicsSet{topic: {partition: {}}})
	for _, t := range all {
		if t.CurrentTxnStartOffset == startOffset {
			return t, true, err
		}
	}
	return open, false, err
}

// TrackedTransaction reports whether a coordinator knows the open transaction and will write its
// marker to the partition. It cannot find a transactional ID that the caller is not authorized to
// describe, because coordinators omit those IDs.
func TrackedTransaction(
	ctx context.Context, adm *kadm.Client, open kadm.DescribedProducer,
) (t kadm.DescribedTransaction, tracked bool, err error) {
	known, err := TransactionsByProducer(ctx, adm, []kadm.DescribedProducer{open})
	t = known[open.ProducerID]
	return t, t.Topics.Lookup(open.Topic, open.Partition), err
}

// WriteAbortMarker aborts a transaction in one partition, bypassing its coordinator. If a
// coordinator later commits the transaction, its records in this partition are lost.
func WriteAbortMarker(ctx context.Context, adm *kadm.Client, open kadm.DescribedProducer) error {
	responses, err := adm.WriteTxnMarkers(ctx, kadm.TxnMarkers{
		ProducerID:    open.ProducerID,
		ProducerEpoch: open.ProducerEpoch,
		// The coordinator epoch is -1 if the partition has no marker from this producer yet.
		CoordinatorEpoch: max(0, open.CoordinatorEpoch),
		Topics:           kadm.TopicsSet{open.Topic: {open.Partition: {}}},
	})
	op := fmt.Sprintf("abort the transaction in %s partition %d", open.Topic, open.Partition)
	response, present := responses[open.ProducerID].Topics[open.Topic].Partitions[open.Partition]
	if err == nil && !present {
		err = ErrMissingResult
	}
	return wrap(op, cmp.Or(err, response.Err))
}

// FenceProducer aborts an ongoing transaction by initializing a new producer with the same
// transactional ID. It reuses the transaction timeout, which the broker has already accepted.
func FenceProducer(ctx context.Context, t kadm.DescribedTransaction,
	newClient func(context.Context, ...kgo.Opt) (*kgo.Client, error)) error {
	successor, err := newClient(ctx, kgo.TransactionalID(t.TxnID),
		kgo.TransactionTimeout(time.Duration(t.TimeoutMillis)*time.Millisecond))
	if err != nil {
		return err
	}
	defer successor.Close()
	_, _, err = successor.ProducerID(ctx)
	return wrap("abort the transaction of "+t.TxnID, err)
}
