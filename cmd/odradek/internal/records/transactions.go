package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

// TransactionsCommand returns `odradek transactions`.
func TransactionsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "transactions",
		Short: "List, describe and abort transactions, and find hanging ones",
		Long: `List, describe and abort transactions, and find hanging ones.

A transaction is identified by its producer's transactional ID. While it is open, read_committed
consumers cannot read past its first record in any of its partitions. To write a transaction, use
"odradek produce TOPIC --transactional ID".`,
		Example: cli.Examples(
			"odradek transactions list --state ongoing",
			"odradek transactions describe payments-1     # partitions and start time",
			"odradek transactions hanging                 # open, but without a coordinator",
			"odradek transactions abort --id payments-1",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command,
		transactionsListCommand(k),
		transactionsDescribeCommand(k),
		hangingCommand(k),
		abortCommand(k),
	)
}

// describeTransaction describes one transactional ID and fails if it does not exist.
func describeTransaction(
	ctx context.Context, adm *kadm.Client, id string,
) (kadm.DescribedTransaction, error) {
	t, err := admin.DescribeTransaction(ctx, adm, id)
	if errors.Is(err, kerr.TransactionalIDNotFound) {
		return t, unknownTransactionalID(ctx, adm, id)
	}
	return t, err
}

// unknownTransactionalID returns the error for a missing ID, and suggests a similar ID if there is
// one.
func unknownTransactionalID(ctx context.Context, adm *kadm.Client, id string) error {
	f := &cli.Error{
		Message: fmt.Sprintf("transactional ID %q does not exist", id),
		Hint:    "`odradek transactions list` shows the IDs",
	}
	if listed, err := adm.ListTransactions(ctx, nil, nil); err == nil {
		if best := cli.Suggest(id, listed.TransactionalIDs()); best != "" {
			f.Hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, f.Hint)
		}
	}
	return f
}
