package quotas

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/quota"
)

// Command returns `odradek quotas`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "quotas",
		Short: "Limit what users, clients and addresses may take of each broker",
		Long: `Limit what users, clients and addresses may take of each broker. A client over its quota is
throttled. Changes apply to open connections at once.

A quota is for a --user, a --client id, both, or an --ip. The name '*' sets the default: each one
without a quota of its own gets that much. The most specific quota applies.

Here --user says whose quota it is; to log in, set $ODRADEK_USER or use --command-config.`,
		Example: cmdline.Examples(
			"odradek quotas set --user alice --produce 10MB/s",
			"odradek quotas list",
			"odradek quotas remove --user alice",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, quotasSetCommand(k), quotasListCommand(k), quotasRemoveCommand(k))
}

func quotasSetCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "set [flags]",
		Short: "Set quotas of a user, a client id or an address",
		Long:  "Set quotas of a user, a client id or an address. Its other quotas stay as they are.",
		Example: cmdline.Examples(
			"odradek quotas set --user alice --produce 10MB/s --fetch 50MiB/s",
			"odradek quotas set --user '*' --request-time 50%     # each user: half a core",
			"odradek quotas set --user ci --client terraform --mutations 5/s",
			"odradek quotas set --ip 192.0.2.7 --connections 20/s",
		),
		Args: cmdline.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	for _, f := range quotaFlags {
		command.Flags().String(f.name, "", f.usage)
	}
	command.RunE = func(command *cobra.Command, _ []string) error {
		entity, err := entityOf(command, true)
		if err != nil {
			return err
		}
		var ops []kadm.AlterClientQuotaOp
		var said []string
		for _, f := range quotaFlags {
			flag := command.Flag(f.name)
			if !flag.Changed {
				continue
			}
			if (f.kind == quota.Connections) != (entity[0].Type == quota.IP) {
				return clierr.Usagef("--connections is the one quota of an --ip, and of nothing else")
			}
			value, err := f.parse(flag.Value.String())
			if err != nil {
				return err
			}
			ops = append(ops, kadm.AlterClientQuotaOp{Key: f.kind.String(), Value: value})
			said = append(said, f.name+" "+f.format(value))
		}
		if len(ops) == 0 {
			return clierr.Usagef("say which quota to set, as in --produce 10MB/s")
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			return Alter(ctx, k.Console, adm, entity, ops, "set "+strings.Join(said, ", "))
		})
	}
	return command
}

func quotasRemoveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove [flags]",
		Short: "Remove quotas of a user, a client id or an address",
		Long: `Remove the named quotas of a user, a client id or an address, or all of them if none is
named. The next most specific quota then applies.`,
		Example: cmdline.Examples(
			"odradek quotas remove --user alice --produce",
			"odradek quotas remove --client '*'",
		),
		Args: cmdline.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	for _, f := range quotaFlags {
		command.Flags().Bool(f.name, false, "remove the quota "+f.kind.String())
	}
	command.RunE = func(command *cobra.Command, _ []string) error {
		entity, err := entityOf(command, true)
		if err != nil {
			return err
		}
		some := slices.ContainsFunc(quotaFlags, func(f quotaFlag) bool {
			return command.Flag(f.name).Changed
		})
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			found, err := describeQuotas(ctx, adm, entity, true)
			if err != nil {
				return err
			}
			var ops []kadm.AlterClientQuotaOp
			var said []string
			for _, f := range quotaFlags {
				wanted := !some || command.Flag(f.name).Value.String() == "true"
				if wanted && len(found) > 0 && f.valueIn(found[0]) > 0 {
					ops = append(ops, kadm.AlterClientQuotaOp{Key: f.kind.String(), Remove: true})
					said = append(said, f.name)
				}
			}
			if len(ops) == 0 {
				return &clierr.Error{Message: entityText(entity) + " has no such quota",
					Hint: "`odradek quotas list` shows the quotas"}
			}
			return Alter(ctx, k.Console, adm, entity, ops, "removed "+strings.Join(said, ", "))
		})
	}
	return command
}

func quotasListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List quotas",
		Long: `List all quotas, or those that name a user, a client id or an address.

In a pipe: tab-separated user, client, ip, produce and fetch in bytes a second, request time in
percent, mutations and connections a second.`,
		Example: cmdline.Examples("odradek quotas list", "odradek quotas list --user alice --json"),
		Args:    cmdline.Args(0, 0, "argument"),
	}
	addEntityFlags(command)
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		filter, err := entityOf(command, false)
		if err != nil {
			return err
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			found, err := describeQuotas(ctx, adm, filter, false)
			if err != nil {
				return err
			}
			return k.Console.Print(quotaTable(found, k.Console.OutTerminal && !*asJSON), *asJSON)
		})
	}
	return command
}

func quotaTable(found kadm.DescribedClientQuotas, withUnits bool) *console.Table {
	rows := &console.Table{Empty: "no quotas; `odradek quotas set` sets one", Columns: []string{"user",
		"client", "ip", "produce", "fetch", "request time", "mutations", "connections"}}
	slices.SortFunc(found, func(a, b kadm.DescribedClientQuota) int {
		return strings.Compare(entityText(a.Entity), entityText(b.Entity))
	})
	for _, q := range found {
		var row []any
		for _, f := range entityFlags {
			row = append(row, entityName(q.Entity, f.kind))
		}
		for _, f := range quotaFlags {
			switch value := f.valueIn(q); {
			case value == 0:
				row = append(row, nil)
			case withUnits:
				row = append(row, f.format(value))
			default:
				row = append(row, decimal(value))
			}
		}
		rows.Add(row...)
	}
	if withUnits {
		rows.DropEmptyColumns()
	}
	return rows
}

// describeQuotas asks for the entities that have all parts of a filter; if strict, no other parts.
func describeQuotas(ctx context.Context, adm *kadm.Client, filter kadm.ClientQuotaEntity,
	strict bool) (kadm.DescribedClientQuotas, error) {
	var components []kadm.DescribeClientQuotaComponent
	for _, part := range filter {
		c := kadm.DescribeClientQuotaComponent{Type: part.Type, MatchName: part.Name}
		if part.Name == nil {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		components = append(components, c)
	}
	found, err := adm.DescribeClientQuotas(ctx, strict, components)
	return found, clierr.Wrap("ask for quotas", err)
}

// Alter alters one entity, and says what was done.
func Alter(ctx context.Context, c *console.Console, adm *kadm.Client, entity kadm.ClientQuotaEntity,
	ops []kadm.AlterClientQuotaOp, done string) error {
	about := "change the quotas of " + entityText(entity)
	entry := kadm.AlterClientQuotaEntry{Entity: entity, Ops: ops}
	answers, err := adm.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{entry})
	switch {
	case err != nil:
		return clierr.Wrap(about, err)
	case len(answers) == 0:
		return clierr.Wrap(about, clierr.ErrMissingResult)
	case answers[0].Err != nil:
		return clierr.WrapResponse(about, answers[0].Err, answers[0].ErrMessage)
	}
	fmt.Fprintf(c.Err, "%s: %s\n", console.Escape(entityText(entity)), done)
	return nil
}
