package transactions

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/coordinator/txn/record"
)

// transactionFilter says which transactional ids to list; nothing is all.
type transactionFilter struct {
	part   string
	states []string
	// longerThan leaves only open transactions that began longer ago.
	longerThan time.Duration
}

func transactionsListCommand(k *connection.Connector) *cobra.Command {
	var filter transactionFilter
	command := &cobra.Command{
		Use:   "list [PART-OF-AN-ID] [flags]",
		Short: "List transactional ids, with the states of their transactions",
		Long: `List transactional ids, with their producers and the states of their transactions. An id
without a transaction is Empty, or in the state in which its last one ended.

In a pipe: tab-separated transactional id, producer id, state, coordinator.`,
		Example: cmdline.Examples(
			"odradek transactions list",
			"odradek transactions list pay                        # those with pay in their id",
			"odradek transactions list --state ongoing,prepare-commit",
			"odradek transactions list --longer-than 10m --json   # open for longer than that",
		),
		Args: cmdline.Args(0, 1, "part of an id"),
	}
	asJSON := console.JSONFlag(command)
	flags := command.Flags()
	flags.StringSliceVar(&filter.states, "state", nil,
		"only ids in these `STATES`: empty, ongoing, prepare-commit,\n"+
			"prepare-abort, complete-commit, complete-abort")
	flags.DurationVar(&filter.longerThan, "longer-than", 0,
		"only transactions that are open for longer than this `TIME`")
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		if filter.states, err = cmdline.ParseEnums("--state", filter.states, record.States()); err != nil {
			return err
		}
		if filter.longerThan < 0 {
			return clierr.Usagef("--longer-than is a time that has passed, as 10m, not %v", filter.longerThan)
		}
		filter.part = strings.Join(args, "")
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			listed, err := listTransactions(ctx, adm, filter, k.Console.Now())
			if err != nil {
				return err
			}
			rows := &console.Table{
				Columns: []string{"transactional id", "producer id", "state", "coordinator"},
				Empty:   "no transactional ids; `odradek produce TOPIC --transactional ID` makes one",
			}
			for _, t := range listed {
				rows.Add(t.TxnID, t.ProducerID, t.State, t.Coordinator)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

// listTransactions asks every broker for the ids that it coordinates, and puts them in order.
func listTransactions(
	ctx context.Context, adm *kadm.Client, filter transactionFilter, now time.Time,
) ([]kadm.ListedTransaction, error) {
	pattern := ""
	if filter.part != "" {
		pattern = "(?s).*" + regexp.QuoteMeta(filter.part) + ".*"
	}
	found, err := adm.ListTransactionsByTxPattern(ctx, nil, filter.states, pattern)
	if err != nil {
		return nil, clierr.Wrap("list transactions", err)
	}
	// A broker without version 2 of the API has not got the pattern.
	listed := slices.DeleteFunc(found.Sorted(), func(t kadm.ListedTransaction) bool {
		return !strings.Contains(t.TxnID, filter.part)
	})
	if filter.longerThan == 0 {
		return listed, nil
	}
	return openLongerThan(ctx, adm, listed, now.Add(-filter.longerThan).UnixMilli())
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
		return nil, clierr.Wrap("ask when transactions began", err)
	}
	return slices.DeleteFunc(listed, func(t kadm.ListedTransaction) bool {
		d := described[t.TxnID]
		return d.Err != nil || !isOpen(d.State) || d.StartTimestamp >= before
	}), nil
}
