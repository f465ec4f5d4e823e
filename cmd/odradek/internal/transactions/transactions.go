package transactions

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
)

// Command returns `odradek transactions`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "transactions",
		Short: "Show producers' transactions, find those that hang, abort them",
		Long: `Show the transactions of producers, find those that hang, abort them.

A transaction belongs to the transactional id of its producer. Until it ends, consumers that read
committed records only wait in front of it, in each partition that it wrote to.
` + "`odradek produce TOPIC --transactional ID`" + ` writes one.`,
		Example: cmdline.Examples(
			"odradek transactions list --state ongoing",
			"odradek transactions describe payments-1     # partitions, since when",
			"odradek transactions hanging                 # those that nobody will end",
			"odradek transactions abort --id payments-1",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command,
		transactionsListCommand(k),
		transactionsDescribeCommand(k),
		transactionsHangingCommand(k),
		transactionsAbortCommand(k),
	)
}

// describeTransaction asks the coordinator of a transactional id that must exist.
func describeTransaction(
	ctx context.Context, adm *kadm.Client, id string,
) (kadm.DescribedTransaction, error) {
	described, err := adm.DescribeTransactions(ctx, id)
	if err != nil {
		return kadm.DescribedTransaction{}, clierr.Wrap("ask for transactional id "+id, err)
	}
	t, answered := described[id]
	switch {
	case !answered:
		return t, clierr.Wrap("ask for transactional id "+id, clierr.ErrMissingResult)
	case errors.Is(t.Err, kerr.TransactionalIDNotFound):
		return t, unknownTransactionalID(ctx, adm, id)
	}
	return t, clierr.Wrap("ask for transactional id "+id, t.Err)
}

// unknownTransactionalID is the error for an id that no coordinator has, with the name of one
// that exists if it looks like a slip.
func unknownTransactionalID(ctx context.Context, adm *kadm.Client, id string) error {
	f := &clierr.Error{
		Message: fmt.Sprintf("there is no transactional id %q", id),
		Hint:    "`odradek transactions list` shows the ids",
	}
	if listed, err := adm.ListTransactions(ctx, nil, nil); err == nil {
		if best := cmdline.Suggest(id, listed.TransactionalIDs()); best != "" {
			f.Hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, f.Hint)
		}
	}
	return f
}
