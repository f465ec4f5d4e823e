package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// TransactionTimeoutMax is Kafka's default transaction.max.timeout.ms. A coordinator aborts every
// transaction that it tracks within this time.
const TransactionTimeoutMax = 15 * time.Minute

// IdleLongerThan selects the producers whose last write is older than idle, or all if idle is 0.
func IdleLongerThan(idle time.Duration, now time.Time) func(kadm.DescribedProducer) bool {
	return func(t kadm.DescribedProducer) bool {
		return idle == 0 || now.UnixMilli()-t.LastTimestamp > idle.Milliseconds()
	}
}

// FindHangingTransactions returns the hanging transactions for which wanted returns true. A
// transaction is hanging if it is open in a partition but no coordinator will write its marker
// there. If partitions is empty, all partitions are searched. With an error, the result may be
// incomplete.
func FindHangingTransactions(
	ctx context.Context, adm *kadm.Client, partitions Assignment,
	wanted func(kadm.DescribedProducer) bool,
) ([]kadm.DescribedProducer, error) {
	set := kadm.TopicsSet{}
	for _, t := range partitions {
		set.Add(t.Topic, t.Partitions...)
	}
	open, failed := OpenTransactions(ctx, adm, set)
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool { return !wanted(t) })
	known, err := TransactionsByProducer(ctx, adm, open)
	if err != nil {
		return nil, errors.Join(failed, err)
	}
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool {
		return known[t.ProducerID].Topics.Lookup(t.Topic, t.Partition)
	})
	if len(open) == 0 {
		return nil, failed
	}
	// Exclude transactions that completed while the coordinators were being queried.
	set = kadm.TopicsSet{}
	for _, t := range open {
		set.Add(t.Topic, t.Partition)
	}
	still, err := OpenTransactions(ctx, adm, set)
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool {
		return !slices.ContainsFunc(still, func(s kadm.DescribedProducer) bool {
			return s.Topic == t.Topic && s.Partition == t.Partition && s.ProducerID == t.ProducerID &&
				s.CurrentTxnStartOffset == t.CurrentTxnStartOffset
		})
	})
	return open, errors.Join(failed, err)
}

// OpenTransactions returns the producers with an open transaction in the given partitions, or in
// any partition if set is empty. With an error, the result may be incomplete.
func OpenTransactions(
	ctx context.Context, adm *kadm.Client, set kadm.TopicsSet,
) ([]kadm.DescribedProducer, error) {
	described, err := adm.DescribeProducers(ctx, set)
	failed := wrap("describe producers", err)
	var open []kadm.DescribedProducer
	for _, p := range described.SortedPartitions() {
		if p.Err != nil {
			op := fmt.Sprintf("describe the producers of %s partition %d", p.Topic, p.Partition)
			failed = errors.Join(failed, &Error{Op: op, Err: p.Err, Detail: p.ErrMessage})
		}
		for _, producer := range p.ActiveProducers.Sorted() {
			if producer.CurrentTxnStartOffset >= 0 {
				open = append(open, producer)
			}
		}
	}
	return open, failed
}

// TransactionsByProducer returns the coordinators' state of the given producers by producer ID.
// Each transaction lists the partitions that still need a transaction marker.
func TransactionsByProducer(
	ctx context.Context, adm *kadm.Client, open []kadm.DescribedProducer,
) (map[int64]kadm.DescribedTransaction, error) {
	if len(open) == 0 {
		return nil, nil
	}
	if err := CheckTransactionLog(ctx, adm); err != nil {
		return nil, err
	}
	var producers []int64
	for _, t := range open {
		producers = append(producers, t.ProducerID)
	}
	slices.Sort(producers)
	listed, err := adm.ListTransactions(ctx, slices.Compact(producers), nil)
	if err != nil {
		return nil, wrap("query the transaction coordinators", err)
	}
	known := map[int64]kadm.DescribedTransaction{}
	if len(listed) == 0 {
		return known, nil
	}
	described, err := adm.DescribeTransactions(ctx, listed.TransactionalIDs()...)
	if err != nil {
		return nil, wrap("query the transaction coordinators", err)
	}
	for _, t := range described.Sorted() {
		if t.Err != nil && !errors.Is(t.Err, kerr.TransactionalIDNotFound) {
			return nil, wrap("describe transactional ID "+t.TxnID, t.Err)
		}
		known[t.ProducerID] = t
	}
	return known, nil
}
