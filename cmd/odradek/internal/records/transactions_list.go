package records

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/coordinator/txn/record"
)

func transactionsListCommand(k *connection.Connector) *cobra.Command {
	var filter admin.TransactionFilter
	command := &cobra.Command{
		Use:   "list [SUBSTRING] [flags]",
		Short: "List transactional IDs and their transaction states",
		Long: `List transactional IDs with their producer IDs and transaction states. An ID without an
open transaction shows Empty or the final state of its last transaction.

Piped output is tab-separated: transactional ID, producer ID, state, coordinator.`,
		Example: cli.Examples(
			"odradek transactions list",
			"odradek transactions list pay                        # IDs that contain pay",
			"odradek transactions list --state ongoing,prepare-commit",
			"odradek transactions list --longer-than 10m --json   # open for over 10 minutes",
		),
		Args: cli.Args(0, 1, "part of an ID"),
	}
	asJSON := cli.JSONFlag(command)
	flags := command.Flags()
	flags.StringSliceVar(&filter.States, "state", nil,
		"only IDs in these `STATES`: empty, ongoing, prepare-commit,\nprepare-abort, complete-commit, "+
			"complete-abort")
	flags.DurationVar(&filter.LongerThan, "longer-than", 0,
		"only transactions that have been open longer than `TIME`")
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		if filter.States, err = cli.ParseEnums("--state", filter.States,
			record.States()); err != nil {
			return err
		}
		if filter.LongerThan < 0 {
			return cli.Usagef("--longer-than must not be negative, got %v", filter.LongerThan)
		}
		filter.IDContains = strings.Join(args, "")
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			listed, err := admin.ListTransactions(ctx, adm, filter, k.Console.Now())
			if err != nil {
				return err
			}
			rows := &cli.Table{
				Columns: []string{"transactional id", "producer id", "state", "coordinator"},
				Empty:   "no transactional IDs; create one with `odradek produce TOPIC --transactional ID`",
			}
			for _, t := range listed {
				rows.Add(t.TxnID, t.ProducerID, t.State, t.Coordinator)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
