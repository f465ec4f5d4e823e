package admin

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TransactionFilter selects transactional IDs. The zero value selects all.
type TransactionFilter struct {
	IDContains string
	States     []string
	// LongerThan, if set, selects only transactions that have been open for longer than this.
	LongerThan time.Duration
}

// ListTransactions returns the matching transactional IDs of all coordinators, sorted.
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
	// Before version 2, the request does not carry the pattern.
	listed := slices.DeleteFunc(found.Sorted(), func(t kadm.ListedTransaction) bool {
		return !strings.Contains(t.TxnID, filter.IDContains)
	})
	if filter.LongerThan == 0 {
		return listed, nil
	}
	return openLongerThan(ctx, adm, listed, now.Add(-filter.LongerThan).UnixMilli())
}

// openLongerThan keeps the open transactions that started before a Unix time in milliseconds. The
// API's duration filter is missing from old brokers, and also matches IDs without a transaction.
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
		return nil, wrap("describe transactions", err)
	}
	return slices.DeleteFunc(listed, func(t kadm.ListedTransaction) bool {
		d := described[t.TxnID]
		return d.Err != nil || !isOpen(d.State) || d.StartTimestamp >= before
	}), nil
}

// isOpen reports whether a transaction in this state has not yet completed in all its partitions.
func isOpen(state string) bool {
	switch state {
	case "Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence":
		return true
	}
	return false
}
