package main

import (
	"context"
	"fmt"

	"odradek/core/acl"
	"odradek/core/metadata/config"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func aclsCheckCommand(k *connection) *cobra.Command {
	command := &cobra.Command{
		Use:   "check" + aclUse,
		Short: "Say whether a user may do something, and why",
		Long: `Say whether a user may do something, and which ACL or setting decides that. The exit status
is 1 if anything is refused. ACLs for single hosts only count with --host.

In a pipe: tab-separated operation, resource, name, allowed, reason.`,
		Example: example(
			"odradek acls check alice write orders",
			"odradek acls check alice all orders --group mail   # each operation",
		),
	}
	flags, asJSON := addACLFlags(command), jsonFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		asked, err := flags.entries(args, acl.Allow)
		if err != nil {
			return err
		}
		actions, err := actionsOf(asked)
		if err != nil {
			return err
		}
		return k.both(command, func(ctx context.Context, client *kgo.Client, admin *kadm.Client) error {
			authorizer, err := copyAuthorizer(ctx, k.console, client, admin)
			if err != nil {
				return err
			}
			who, refusals := acl.NewSubject(principalOf(args[0]), asked[0].Host), int64(0)
			rows := &table{columns: []string{"operation", "resource", "name", "allowed", "reason"}}
			for _, a := range actions {
				decision := authorizer.Authorize(&who, a)
				rows.add(a.Operation.String(), a.Resource.String(), a.Name, decision.Allowed, decision.Why())
				if !decision.Allowed {
					refusals++
				}
			}
			if err := k.console.print(rows, *asJSON); err != nil || refusals == 0 {
				return err
			}
			return fmt.Errorf("%s is refused %s", args[0], plural(refusals, "operation"))
		})
	}
	return command
}

// actionsOf are the single operations on single resources that entries stand for.
func actionsOf(entries []acl.Entry) (actions []acl.Action, err error) {
	for _, e := range entries {
		if e.Type == acl.Prefixed || e.Name == acl.Wildcard {
			return nil, usagef("name single resources to check, without *")
		}
		for _, operation := range e.Resource.Operations() {
			if e.Operation == acl.All || e.Operation == operation {
				actions = append(actions, acl.Action{Operation: operation, Resource: e.Resource, Name: e.Name})
			}
		}
	}
	return actions, nil
}

// copyAuthorizer makes an authorizer with the cluster's ACLs and one broker's settings: the
// protocol has no request that asks for somebody else's rights.
func copyAuthorizer(ctx context.Context, c *console, client *kgo.Client,
	admin *kadm.Client) (*acl.Authorizer, error) {
	entries, err := listACLs(ctx, client)
	if err != nil {
		return nil, err
	}
	cluster, err := admin.BrokerMetadata(ctx)
	if err != nil {
		return nil, fail("ask for the brokers", err)
	}
	brokers := cluster.Brokers.NodeIDs()
	described, err := admin.DescribeBrokerConfigs(ctx, brokers[:min(1, len(brokers))]...)
	if err != nil {
		return nil, fail("ask for "+config.SuperUsers, err)
	}
	settings := map[string]string{}
	for _, broker := range described {
		for _, setting := range broker.Configs {
			settings[setting.Key] = setting.MaybeValue()
		}
	}
	if settings[config.AllowIfNoACL] == "" {
		fmt.Fprintf(c.err, "odradek: note: the broker does not tell %s and %s; they count as not set\n",
			config.SuperUsers, config.AllowIfNoACL)
	}
	return &acl.Authorizer{Entries: acl.List(entries), Settings: acl.Settings{
		SuperUsers:   acl.ParseSuperUsers(settings[config.SuperUsers]),
		AllowIfNoACL: settings[config.AllowIfNoACL] == "true"}}, nil
}
