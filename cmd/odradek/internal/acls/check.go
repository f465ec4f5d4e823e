package acls

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/acl"
	"odradek/core/metadata/config"
	"odradek/internal/units"
)

func checkCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "check" + aclUse,
		Short: "Check whether a user is authorized for an operation",
		Long: `Check whether a user is authorized for an operation, and show the deciding ACL or setting.
The exit status is 1 if any operation is denied. Host-specific ACLs apply only with --host.

Piped output is tab-separated: operation, resource, name, allowed, reason.`,
		Example: cmdline.Examples(
			"odradek acls check alice write orders",
			"odradek acls check alice all orders --group mail   # each operation",
		),
	}
	flags, asJSON := addACLFlags(command), console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		requested, err := flags.entries(args, acl.Allow)
		if err != nil {
			return err
		}
		actions, err := actionsOf(requested)
		if err != nil {
			return err
		}
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
				authorizer, err := copyAuthorizer(ctx, k.Console, client, adm)
				if err != nil {
					return err
				}
				principal, denied := acl.NewSubject(principalOf(args[0]), requested[0].Host), int64(0)
				rows := &console.Table{Columns: []string{"operation", "resource", "name", "allowed", "reason"}}
				for _, a := range actions {
					decision := authorizer.Authorize(&principal, a)
					rows.Add(a.Operation.String(), a.Resource.String(), a.Name, decision.Allowed, decision.Why())
					if !decision.Allowed {
						denied++
					}
				}
				if err := k.Console.Print(rows, *asJSON); err != nil || denied == 0 {
					return err
				}
				return fmt.Errorf("%s is not authorized for %s", args[0], units.Plural(denied, "operation"))
			})
	}
	return command
}

// actionsOf expands entries into individual operations on literal resources.
func actionsOf(entries []acl.Entry) (actions []acl.Action, err error) {
	for _, e := range entries {
		if e.Type == acl.Prefixed || e.Name == acl.Wildcard {
			return nil, clierr.Usagef("check requires literal resource names, without *")
		}
		for _, operation := range e.Resource.Operations() {
			if e.Operation == acl.All || e.Operation == operation {
				actions = append(actions, acl.Action{Operation: operation, Resource: e.Resource, Name: e.Name})
			}
		}
	}
	return actions, nil
}

// copyAuthorizer builds a local authorizer from the cluster's ACLs and one broker's settings,
// because the protocol cannot query another principal's permissions.
func copyAuthorizer(ctx context.Context, c *console.Console, client *kgo.Client,
	adm *kadm.Client) (*acl.Authorizer, error) {
	entries, err := listACLs(ctx, client)
	if err != nil {
		return nil, err
	}
	cluster, err := adm.BrokerMetadata(ctx)
	if err != nil {
		return nil, clierr.Wrap("list brokers", err)
	}
	brokers := cluster.Brokers.NodeIDs()
	described, err := adm.DescribeBrokerConfigs(ctx, brokers[:min(1, len(brokers))]...)
	if err != nil {
		return nil, clierr.Wrap("describe "+config.SuperUsers, err)
	}
	settings := map[string]string{}
	for _, broker := range described {
		for _, setting := range broker.Configs {
			settings[setting.Key] = setting.MaybeValue()
		}
	}
	if settings[config.AllowIfNoACL] == "" {
		fmt.Fprintf(c.Err, "odradek: note: the broker does not report %s and %s; assuming they are "+
			"unset\n",
			config.SuperUsers, config.AllowIfNoACL)
	}
	return &acl.Authorizer{Entries: acl.List(entries), Settings: acl.Settings{
		SuperUsers:   acl.ParseSuperUsers(settings[config.SuperUsers]),
		AllowIfNoACL: settings[config.AllowIfNoACL] == "true"}}, nil
}
