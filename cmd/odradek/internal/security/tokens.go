package security

import (
	"cmp"
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// brokerDefault selects the broker's default for a token's lifetime or renewal period.
const brokerDefault = -time.Millisecond

// TokensCommand returns `odradek tokens`.
func TokensCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "tokens",
		Short: "Create, list, renew and expire delegation tokens",
		Long: `Manage delegation tokens. The brokers need delegation.token.secret.key, and the connection
must be authenticated by SASL or a client certificate, not by a token.

A token lets a job's workers authenticate as its owner, without the owner's password.`,
		Example: cli.Examples("odradek tokens create --user alice", "odradek tokens list"),
	}
	k := connection.Register(c, command)
	return cli.Group(command, tokenCreateCommand(k), tokenListCommand(k),
		renewCommand(k), expireCommand(k))
}

func tokenCreateCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "create [flags]",
		Short: "Create a token and print its secret",
		Long: `Create a delegation token. A client authenticates through SCRAM with tokenauth=true, the
token ID as its user name and the HMAC as its password.

Piped output is tab-separated: ID, owner, renewers, expiry time, maximum expiry time, HMAC.`,
		Example: cli.Examples("odradek tokens create --renewer scheduler --lifetime 48h"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	flags, asJSON := command.Flags(), cli.JSONFlag(command)
	owner := flags.String("owner", "", "create the token for another `USER`")
	renewers := flags.StringArray("renewer", nil, "allow `USER` to renew the token; repeatable")
	lifetime := flags.Duration("lifetime", 0, "maximum lifetime `TIME`; 0 means the broker's limit")
	command.RunE = func(command *cobra.Command, _ []string) error {
		if *lifetime != 0 && *lifetime < time.Millisecond {
			return cli.Usagef("--lifetime must be at least 1ms")
		}
		request := kadm.CreateDelegationToken{MaxLifetime: cmp.Or(*lifetime, brokerDefault)}
		if *owner != "" {
			request.Owner = new(userPrincipal(*owner))
		}
		for _, name := range *renewers {
			request.Renewers = append(request.Renewers, userPrincipal(name))
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			token, err := adm.CreateDelegationToken(ctx, request)
			if err != nil {
				return clierr.Wrap("create a delegation token", err)
			}
			return k.Console.Print(tokenTable(token), *asJSON)
		})
	}
	return command
}

func userPrincipal(name string) kadm.Principal {
	return kadm.Principal{Type: "User", Name: strings.TrimPrefix(name, "User:")}
}

func tokenListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List tokens without their secrets",
		Long: `List the delegation tokens that you own, may renew or may describe.

Piped output is tab-separated: ID, owner, renewers, expiry time, maximum expiry time.`,
		Example: cli.Examples("odradek tokens list"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			all, err := adm.DescribeDelegationTokens(ctx)
			if err != nil {
				return clierr.Wrap("list delegation tokens", err)
			}
			rows := tokenTable(all...)
			rows.Drop("hmac")
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

func tokenTable(all ...kadm.DelegationToken) *cli.Table {
	rows := &cli.Table{
		Columns: []string{"id", "owner", "renewers", "expiry", "max expiry", "hmac"},
		Empty:   "no delegation tokens"}
	slices.SortFunc(all, func(a, b kadm.DelegationToken) int {
		return a.IssueTimestamp.Compare(b.IssueTimestamp)
	})
	for _, t := range all {
		renewers := []string{}
		for _, r := range t.Renewers {
			renewers = append(renewers, r.Type+":"+r.Name)
		}
		rows.Add(t.TokenID, t.Owner.Type+":"+t.Owner.Name, renewers,
			units.Timestamp(t.ExpiryTimestamp.UnixMilli()), units.Timestamp(t.MaxTimestamp.UnixMilli()),
			base64.StdEncoding.EncodeToString(t.HMAC))
	}
	return rows
}
