package transactions

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/coordinator/txn/record"
	"odradek/internal/admin"
)

func transactionsListCommand(k *connection.Connector) *cobra.Command {
	var filter admin.TransactionFilter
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
	flags.StringSliceVar(&filter.States, "state", nil,
		"only ids in these `STATES`: empty, ongoing, prepare-commit,\n"+
			"prepare-abort, complete-commit, complete-abort")
	flags.DurationVar(&filter.LongerThan, "longer-than", 0,
		"only transactions that are open for longer than this `TIME`")
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		if filter.States, err = cmdline.ParseEnums("--state", filter.States, record.States()); err != nil {
			return err
		}
		if filter.LongerThan < 0 {
			return clierr.Usagef("--longer-than is a time that has passed, as 10m, not %v", filter.LongerThan)
		}
		filter.IDContains = strings.Join(args, "")
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			listed, err := admin.ListTransactions(ctx, adm, filter, k.Console.Now())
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
