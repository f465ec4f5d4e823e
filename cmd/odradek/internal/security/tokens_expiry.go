package security

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
)

func renewCommand(k *connection.Connector) *cobra.Command {
	command := expiryCommand("renew", "Extend a token by the broker's renewal period")
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		op := "renew token " + args[0]
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			token, err := findToken(ctx, adm, op, args[0])
			if err != nil {
				return err
			}
			expiry, err := adm.RenewDelegationToken(ctx, token.HMAC, brokerDefault)
			if err != nil {
				return clierr.Wrap(op, err)
			}
			return k.Console.Print(expiryTable(args[0], expiry), *asJSON)
		})
	}
	return command
}

func expireCommand(k *connection.Connector) *cobra.Command {
	command := expiryCommand("expire", "Invalidate a token immediately")
	asJSON, guard := cli.JSONFlag(command), safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		op := "expire token " + args[0]
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			c connection.Change, err error) {
			adm := kadm.NewClient(client)
			token, err := findToken(ctx, adm, op, args[0])
			if err != nil {
				return c, err
			}
			c.Effects = []string{fmt.Sprintf("%s of %s:%s, which is valid until %s", op, token.Owner.Type,
				token.Owner.Name, units.Timestamp(token.ExpiryTimestamp.UnixMilli()))}
			c.Apply = func(ctx context.Context) error {
				expiry, err := adm.ExpireDelegationToken(ctx, token.HMAC, brokerDefault)
				if err != nil {
					return clierr.Wrap(op, err)
				}
				return k.Console.Print(expiryTable(args[0], expiry), *asJSON)
			}
			return c, nil
		})
	}
	return command
}

func expiryCommand(verb, short string) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " ID [flags]",
		Short:   short,
		Long:    short + ".\n\nPiped output is tab-separated: ID, expiry time.",
		Example: cli.Examples("odradek tokens " + verb + " tA5fP0xkQ9WmZ3c1Lr8uYg"),
		Args:    cli.Args(1, 1, "the token ID"),
	}
}

// findToken looks up a token by its ID, which keeps the secret HMAC off the command line.
func findToken(ctx context.Context, adm *kadm.Client,
	op, id string) (*kadm.DelegationToken, error) {
	all, err := adm.DescribeDelegationTokens(ctx)
	if err != nil {
		return nil, clierr.Wrap(op, err)
	}
	for _, token := range all {
		if token.TokenID == id {
			return &token, nil
		}
	}
	return nil, &cli.Error{Message: op + ": not found",
		Hint: "`odradek tokens list` shows the tokens that you can access"}
}

func expiryTable(id string, expiry time.Time) *cli.Table {
	rows := &cli.Table{Columns: []string{"id", "expiry"}}
	rows.Add(id, units.Timestamp(expiry.UnixMilli()))
	return rows
}
