package tokens

import (
	"cmp"
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/base/units"
)

// brokerDefault selects the broker's default for a token's lifetime or renewal period.
const brokerDefault = -time.Millisecond

// Command returns `odradek tokens`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "tokens",
		Short: "Create, list, renew and expire delegation tokens",
		Long: `Manage delegation tokens. The brokers need delegation.token.secret.key, and the connection
must be authenticated by SASL or a client certificate, not by a token.`,
		Example: cmdline.Examples("odradek tokens create --user alice", "odradek tokens list"),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, createCommand(k), listCommand(k), renewCommand(k), expireCommand(k))
}

func createCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "create [flags]",
		Short: "Create a token and print its secret",
		Long: `Create a delegation token. A client authenticates through SCRAM with tokenauth=true, the
token ID as its user name and the HMAC as its password.

Piped output is tab-separated: ID, owner, renewers, expiry time, maximum expiry time, HMAC.`,
		Example: cmdline.Examples("odradek tokens create --renewer scheduler --lifetime 48h"),
		Args:    cmdline.Args(0, 0, "nothing"),
	}
	flags, asJSON := command.Flags(), console.JSONFlag(command)
	owner := flags.String("owner", "", "create the token for another `USER`")
	renewers := flags.StringArray("renewer", nil, "allow `USER` to renew the token; repeatable")
	lifetime := flags.Duration("lifetime", 0, "maximum lifetime `TIME`; 0 means the broker's limit")
	command.RunE = func(command *cobra.Command, _ []string) error {
		if *lifetime != 0 && *lifetime < time.Millisecond {
			return clierr.Usagef("--lifetime must be at least 1ms")
		}
		request := kadm.CreateDelegationToken{MaxLifetime: cmp.Or(*lifetime, brokerDefault)}
		if *owner != "" {
			request.Owner = new(user(*owner))
		}
		for _, name := range *renewers {
			request.Renewers = append(request.Renewers, user(name))
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			token, err := adm.CreateDelegationToken(ctx, request)
			if err != nil {
				return clierr.Wrap("create a delegation token", err)
			}
			return k.Console.Print(table(token), *asJSON)
		})
	}
	return command
}

func user(name string) kadm.Principal {
	return kadm.Principal{Type: "User", Name: strings.TrimPrefix(name, "User:")}
}

func listCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List tokens without their secrets",
		Long: `List the delegation tokens that you own, may renew or may describe.

Piped output is tab-separated: ID, owner, renewers, expiry time, maximum expiry time.`,
		Example: cmdline.Examples("odradek tokens list"),
		Args:    cmdline.Args(0, 0, "nothing"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			all, err := adm.DescribeDelegationTokens(ctx)
			if err != nil {
				return clierr.Wrap("list delegation tokens", err)
			}
			rows := table(all...)
			rows.Drop("hmac")
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

func table(all ...kadm.DelegationToken) *console.Table {
	rows := &console.Table{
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
