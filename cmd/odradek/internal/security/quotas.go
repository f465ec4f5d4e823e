package security

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/quota"
)

// QuotasCommand returns `odradek quotas`.
func QuotasCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "quotas",
		Short: "Manage quotas for users, client IDs and IP addresses",
		Long: `Manage per-broker quotas for users, client IDs and IP addresses. A client that exceeds its
quota is throttled. Changes apply to open connections immediately.

A quota applies to a --user, a --client ID, both, or an --ip. The name '*' sets the default, which
applies separately to each entity without its own quota. All clients of a user share the user's
quota. For each kind of quota, the first of these that is set applies:

  1. The user with the client ID, the user with the default client ID, or the user alone.
  2. The same three for the default user.
  3. The client ID, or the default client ID.

A broker serves the request that exceeds a quota, and then stops reading from the connection for
the time in throttle_time_ms. Each connection can thus exceed it by one request, so also limit
--connections for clients that reconnect. Excess connections are closed. --mutations counts across
the cluster, and excess requests fail with THROTTLING_QUOTA_EXCEEDED.

Requests between nodes are exempt; with an authorizer, that requires cluster-action on the cluster.
Only the controller listener is exempt from --connections, which is counted before authentication.

Here --user selects the quota entity. To authenticate, set $ODRADEK_USER or use --command-config.`,
		Example: cli.Examples(
			"odradek quotas set --user alice --produce 10MB/s",
			"odradek quotas list",
			"odradek quotas remove --user alice",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, quotaSetCommand(k), quotaListCommand(k), quotaRemoveCommand(k))
}

func quotaSetCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "set [flags]",
		Short: "Set quotas for a user, client ID or IP address",
		Long:  "Set quotas for a user, client ID or IP address. Its other quotas are unchanged.",
		Example: cli.Examples(
			"odradek quotas set --user alice --produce 10MB/s --fetch 50MiB/s",
			"odradek quotas set --user '*' --request-time 50%     # each user: half a core",
			"odradek quotas set --user ci --client terraform --mutations 5/s",
			"odradek quotas set --ip 192.0.2.7 --connections 20/s",
		),
		Args: cli.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	for _, f := range quotaFlags {
		command.Flags().String(f.name, "", f.usage)
	}
	guard := safety.New(command, k.Console, safety.ForceNames)
	command.RunE = func(command *cobra.Command, _ []string) error {
		entity, err := entityOf(command, true)
		if err != nil {
			return err
		}
		var ops []kadm.AlterClientQuotaOp
		var changes []string
		for _, f := range quotaFlags {
			flag := command.Flag(f.name)
			if !flag.Changed {
				continue
			}
			if (f.kind == quota.Connections) != (entity[0].Type == quota.IP) {
				return cli.Usagef("--connections requires --ip, and --ip supports no other quota")
			}
			value, err := f.parse(flag.Value.String())
			if err != nil {
				return err
			}
			ops = append(ops, kadm.AlterClientQuotaOp{Key: f.kind.String(), Value: value})
			changes = append(changes, f.name+" "+admin.FormatQuota(f.kind, value, ""))
		}
		if len(ops) == 0 {
			return cli.Usagef("specify a quota to set, such as --produce 10MB/s")
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			if err := guard.CheckNames(impact.CheckQuotaEntityIn(ctx, client, entity)); err != nil {
				return connection.Change{}, err
			}
			done := "set " + strings.Join(changes, ", ")
			return prepareQuotaSet(ctx, k, client, entity, ops, done, guard.DryRun())
		})
	}
	return command
}

// prepareQuotaSet returns a change that needs confirmation if it overwrites a quota or sets a
// default.
func prepareQuotaSet(ctx context.Context, k *connection.Connector, client *kgo.Client,
	entity kadm.ClientQuotaEntity, ops []kadm.AlterClientQuotaOp, done string, dryRun bool) (
	c connection.Change, err error) {
	found, err := admin.ListQuotas(ctx, admin.AnyBroker(client), entity, true)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		c.Warnings = []string{"The current quotas are unknown, because you lack DESCRIBE_CONFIGS."}
	} else if err != nil {
		return c, err
	}
	c.Basis, c.Effects = ops, discardedQuotas(found, ops)
	if impact.OnlyDefaults(entity) {
		c.Warnings = append(c.Warnings, "A default applies to every client without a more specific "+
			"quota.")
	}
	if len(c.Effects)+len(c.Warnings) > 0 || dryRun {
		c.Effects = append(c.Effects, done+" for "+admin.FormatQuotaEntity(entity))
	}
	c.Apply = func(ctx context.Context) error {
		return AlterQuotas(ctx, k.Console, kadm.NewClient(client), entity, ops, done)
	}
	return c, nil
}

// discardedQuotas describes the current quotas that ops remove or overwrite.
func discardedQuotas(found kadm.DescribedClientQuotas,
	ops []kadm.AlterClientQuotaOp) (effects []string) {
	for _, q := range found {
		for _, f := range quotaFlags {
			old := admin.QuotaValue(q, f.kind)
			if old > 0 && slices.ContainsFunc(ops, func(op kadm.AlterClientQuotaOp) bool {
				return op.Key == f.kind.String() && op.Value != old
			}) {
				effects = append(effects, fmt.Sprintf("discard the %s quota of %s for %s", f.name,
					admin.FormatQuota(f.kind, old, ""), admin.FormatQuotaEntity(q.Entity)))
			}
		}
	}
	return effects
}

func quotaRemoveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove [flags]",
		Short: "Remove quotas from a user, client ID or IP address",
		Long: `Remove the specified quotas (by default, all) from a user, client ID or IP address.
The next most specific quota then applies.`,
		Example: cli.Examples(
			"odradek quotas remove --user alice --produce",
			"odradek quotas remove --client '*'",
		),
		Args: cli.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	for _, f := range quotaFlags {
		command.Flags().Bool(f.name, false, "remove the quota "+f.kind.String())
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, _ []string) error {
		entity, err := entityOf(command, true)
		if err != nil {
			return err
		}
		some := slices.ContainsFunc(quotaFlags, func(f quotaFlag) bool {
			return command.Flag(f.name).Changed
		})
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			c connection.Change, err error) {
			found, err := admin.ListQuotas(ctx, admin.AnyBroker(client), entity, true)
			if err != nil {
				return c, err
			}
			var ops []kadm.AlterClientQuotaOp
			var changes []string
			for _, f := range quotaFlags {
				wanted := !some || command.Flag(f.name).Value.String() == "true"
				if wanted && len(found) > 0 && admin.QuotaValue(found[0], f.kind) > 0 {
					ops = append(ops, kadm.AlterClientQuotaOp{Key: f.kind.String(), Remove: true})
					changes = append(changes, f.name)
				}
			}
			if len(ops) == 0 {
				return c, &cli.Error{Message: admin.FormatQuotaEntity(entity) + " has no such quota",
					Hint: "`odradek quotas list` shows the quotas"}
			}
			c.Basis, c.Effects = ops, discardedQuotas(found, ops)
			c.Apply = func(ctx context.Context) error {
				return AlterQuotas(ctx, k.Console, kadm.NewClient(client), entity, ops,
					"removed "+strings.Join(changes, ", "))
			}
			return c, nil
		})
	}
	return command
}

func quotaListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List quotas",
		Long: `List quotas, optionally filtered by user, client ID or IP address.

Piped output is tab-separated: user, client, ip, produce and fetch in bytes per second, request time
in percent, mutations and connections per second.`,
		Example: cli.Examples("odradek quotas list", "odradek quotas list --user alice --json"),
		Args:    cli.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		filter, err := entityOf(command, false)
		if err != nil {
			return err
		}
		return k.WithClients(command, func(ctx context.Context, client *kgo.Client,
			_ *kadm.Client) error {
			found, err := admin.ListQuotas(ctx, client, filter, false)
			if err != nil {
				return err
			}
			return k.Console.Print(quotaTable(found, k.Console.OutTerminal && !*asJSON), *asJSON)
		})
	}
	return command
}

func quotaTable(found kadm.DescribedClientQuotas, withUnits bool) *cli.Table {
	rows := &cli.Table{Empty: "no quotas; add one with `odradek quotas set`",
		Columns: []string{"user",
			"client", "ip", "produce", "fetch", "request time", "mutations", "connections"}}
	slices.SortFunc(found, func(a, b kadm.DescribedClientQuota) int {
		return strings.Compare(admin.FormatQuotaEntity(a.Entity), admin.FormatQuotaEntity(b.Entity))
	})
	for _, q := range found {
		var row []any
		for _, f := range entityFlags {
			row = append(row, entityName(q.Entity, f.kind))
		}
		for _, f := range quotaFlags {
			switch value := admin.QuotaValue(q, f.kind); {
			case value == 0:
				row = append(row, nil)
			case withUnits:
				row = append(row, admin.FormatQuota(f.kind, value, ""))
			default:
				row = append(row, json.Number(admin.QuotaNumber(value)))
			}
		}
		rows.Add(row...)
	}
	if withUnits {
		rows.DropEmptyColumns()
	}
	return rows
}

// AlterQuotas applies ops to one quota entity. On success it prints the message in done.
func AlterQuotas(ctx context.Context, c *cli.Console, adm *kadm.Client,
	entity kadm.ClientQuotaEntity, ops []kadm.AlterClientQuotaOp, done string) error {
	if err := admin.AlterQuotas(ctx, adm, entity, ops); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "%s: %s\n", cli.Escape(admin.FormatQuotaEntity(entity)), done)
	return nil
}
