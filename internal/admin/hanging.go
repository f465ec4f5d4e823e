package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// FindHangingTransactions finds the hanging transactions of some partitions, or of all if none are named. With
// an error there may be more.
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
	// One that ended while the coordinators were asked does not hang.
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

// OpenTransactions asks the leaders of partitions, or of all if the set is empty, for the producers
// that have a transaction open there. With an error there may be more.
func OpenTransactions(
	ctx context.Context, adm *kadm.Client, set kadm.TopicsSet,
) ([]kadm.DescribedProducer, error) {
	described, err := adm.DescribeProducers(ctx, set)
	failed := wrap("ask for producers", err)
	var open []kadm.DescribedProducer
	for _, p := range described.SortedPartitions() {
		if p.Err != nil {
			about := fmt.Sprintf("ask for the producers of %s partition %d", p.Topic, p.Partition)
			failed = errors.Join(failed, &Error{Op: about, Err: p.Err, Detail: p.ErrMessage})
		}
		for _, producer := range p.ActiveProducers.Sorted() {
			if producer.CurrentTxnStartOffset >= 0 {
				open = append(open, producer)
			}
		}
	}
	return open, failed
}

// TransactionsByProducer asks the coordinators what they know of some producers, by producer id.
// Their transactions name the partitions that will still get an end marker.
func TransactionsByProducer(
	ctx context.Context, adm *kadm.Client, open []kadm.DescribedProducer,
) (map[int64]kadm.DescribedTransaction, error) {
	if len(open) == 0 {
		return nil, nil
	}
	var producers []int64
	for _, t := range open {
		producers = append(producers, t.ProducerID)
	}
	slices.Sort(producers)
	listed, err := adm.ListTransactions(ctx, slices.Compact(producers), nil)
	if err != nil {
		return nil, wrap("ask the coordinators for transactions", err)
	}
	known := map[int64]kadm.DescribedTransaction{}
	if len(listed) == 0 {
		return known, nil
	}
	described, err := adm.DescribeTransactions(ctx, listed.TransactionalIDs()...)
	if err != nil {
		return nil, wrap("ask the coordinators for transactions", err)
	}
	for _, t := range described.Sorted() {
		if t.Err != nil && !errors.Is(t.Err, kerr.TransactionalIDNotFound) {
			return nil, wrap("ask for transactional id "+t.TxnID, t.Err)
		}
		known[t.ProducerID] = t
	}
	return known, nil
}
