package admin

import (
	"cmp"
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

// ListTransactions returns the matching transactional IDs of all coordinators, sorted. With an
// error, the result may be incomplete.
func ListTransactions(
	ctx context.Context, adm *kadm.Client, filter TransactionFilter, now time.Time,
) ([]kadm.ListedTransaction, error) {
	pattern := ""
	if filter.IDContains != "" {
		pattern = "(?s).*" + regexp.QuoteMeta(filter.IDContains) + ".*"
	}
	found, err := adm.ListTransactionsByTxPattern(ctx, nil, filter.States, pattern)
	// Filter here as well: before version 2, ListTransactions has no pattern field.
	listed := slices.DeleteFunc(found.Sorted(), func(t kadm.ListedTransaction) bool {
		return !strings.Contains(t.TxnID, filter.IDContains)
	})
	if filter.LongerThan == 0 {
		return listed, wrap("list transactions", err)
	}
	if err != nil {
		return nil, wrap("list transactions", err)
	}
	return openLongerThan(ctx, adm, listed, now.Add(-filter.LongerThan).UnixMilli())
}

// openLongerThan keeps the open transactions that started before a Unix time in milliseconds. The
// duration filter of ListTransactions is not used, because old brokers lack it and it also matches
// IDs without an open transaction.
func openLongerThan(
	ctx context.Context, adm *kadm.Client, listed []kadm.ListedTransaction, before int64,
) ([]kadm.ListedTransaction, error) {
	listed = slices.DeleteFunc(listed, func(t kadm.ListedTransaction) bool {
		return !TransactionIsOpen(t.State)
	})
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
		return d.Err != nil || !TransactionIsOpen(d.State) || d.StartTimestamp >= before
	}), nil
}

// TransactionIsOpen reports whether a transaction in this state has yet to complete.
func TransactionIsOpen(state string) bool {
	switch state {
	case "Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence":
		return true
	}
	return false
}

// DescribeTransaction describes one transactional ID. If the ID does not exist, the error wraps
// kerr.TransactionalIDNotFound.
func DescribeTransaction(
	ctx context.Context, adm *kadm.Client, id string,
) (kadm.DescribedTransaction, error) {
	described, err := adm.DescribeTransactions(ctx, id)
	t, present := described[id]
	if err == nil && !present {
		err = ErrMissingResult
	}
	return t, wrap("describe transactional ID "+id, cmp.Or(err, t.Err))
}
