package admin

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TransactionFilter says which transactional ids to list; nothing is all.
type TransactionFilter struct {
	IDContains string
	States     []string
	// longerThan leaves only open transactions that began longer ago.
	LongerThan time.Duration
}

// ListTransactions asks every broker for the ids that it coordinates, and puts them in order.
func ListTransactions(
	ctx context.Context, adm *kadm.Client, filter TransactionFilter, now time.Time,
) ([]kadm.ListedTransaction, error) {
	pattern := ""
	if filter.IDContains != "" {
		pattern = "(?s).*" + regexp.QuoteMeta(filter.IDContains) + ".*"
	}
	found, err := adm.ListTransactionsByTxPattern(ctx, nil, filter.States, pattern)
	if err != nil {
		return nil, wrap("list transactions", err)
	}
	// A broker without version 2 of the API has not got the pattern.
	listed := slices.DeleteFunc(found.Sorted(), func(t kadm.ListedTransaction) bool {
		return !strings.Contains(t.TxnID, filter.IDContains)
	})
	if filter.LongerThan == 0 {
		return listed, nil
	}
	return openLongerThan(ctx, adm, listed, now.Add(-filter.LongerThan).UnixMilli())
}

// openLongerThan leaves the transactions that are open and began before a time. The API's own
// filter is not in old brokers, and lets ids pass that have no transaction.
func openLongerThan(
	ctx context.Context, adm *kadm.Client, listed []kadm.ListedTransaction, before int64,
) ([]kadm.ListedTransaction, error) {
	listed = slices.DeleteFunc(listed, func(t kadm.ListedTransaction) bool { return !isOpen(t.State) })
	if len(listed) == 0 {
		return nil, nil
	}
	var ids []string
	for _, t := range listed {
		ids = append(ids, t.TxnID)
	}
	described, err := adm.DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil, wrap("ask when transactions began", err)
	}
	return slices.DeleteFunc(listed, func(t kadm.ListedTransaction) bool {
		d := described[t.TxnID]
		return d.Err != nil || !isOpen(d.State) || d.StartTimestamp >= before
	}), nil
}

// isOpen reports whether an id in this state has a transaction whose end is not yet in all of its
// partitions.
func isOpen(state string) bool {
	switch state {
	case "Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence":
		return true
	}
	return false
}
