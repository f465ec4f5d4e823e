package security

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/acl"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

func aclCheckCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "check" + aclUse,
		Short: "Check whether a user is authorized for an operation",
		Long: `Check whether a user is authorized for an operation, and show the deciding ACL or setting.
The exit status is 1 if any operation is denied. Host-specific ACLs apply only with --host.

Piped output is tab-separated: operation, resource, name, allowed, reason.`,
		Example: cli.Examples(
			"odradek acls check alice write orders",
			"odradek acls check alice all orders --group mail   # each operation",
		),
	}
	flags, asJSON := addACLFlags(command), cli.JSONFlag(command)
	command.Flag("host").Usage = "check a connection from this IP `ADDRESS`"
	command.RunE = func(command *cobra.Command, args []string) error {
		requested, err := flags.entries(args, acl.Allow)
		if err != nil {
			return err
		}
		if err := impact.CheckACLs(requested); impact.IsUnusualName(err) {
			fmt.Fprintln(k.Console.Err, "warning:", err)
		} else if err != nil {
			return cli.Usagef("%v", err)
		}
		if host := requested[0].Host; acl.IsNetwork(host) {
			return cli.Usagef("--host must be a single IP address, not %q", host)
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
				principal := acl.NewSubject(admin.ParsePrincipal(args[0]), requested[0].Host)
				var denied int64
				rows := &cli.Table{Columns: []string{"operation", "resource", "name", "allowed", "reason"}}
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
			return nil, cli.Usagef("check requires literal resource names, without *")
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
func copyAuthorizer(ctx context.Context, c *cli.Console, client *kgo.Client,
	adm *kadm.Client) (*acl.Authorizer, error) {
	entries, err := admin.ListACLs(ctx, client, nil)
	if err != nil {
		return nil, explainACLError(err)
	}
	cluster, err := adm.BrokerMetadata(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return nil, clierr.Wrap("list brokers", cmp.Or(err, clierr.ErrMissingResult))
	}
	id := cluster.Brokers.NodeIDs()[0]
	settings, reported, err := admin.AuthorizerSettings(ctx, client, id)
	if err == nil {
		err = disableIgnoredRanges(ctx, c, client.Broker(int(id)), id, entries)
	}
	if err != nil {
		return nil, err
	}
	if !reported {
		fmt.Fprintf(c.Err, "odradek: note: the broker does not report %s and %s; assuming they are "+
			"unset\n",
			config.SuperUsers, config.AllowIfNoACL)
	}
	return &acl.Authorizer{Entries: acl.List(entries), Settings: settings}, nil
}

// disableIgnoredRanges makes the entries with CIDR ranges match no host, if that is how the broker
// treats them. They are kept, because their resources still count as having an ACL.
func disableIgnoredRanges(ctx context.Context, c *cli.Console, broker kmsg.Requestor, id int32,
	entries []acl.Entry) error {
	if !admin.HasNetworks(entries) {
		return nil
	}
	features, err := admin.DescribeFeatures(ctx, broker)
	if err != nil || !admin.IgnoresNetworks(features) {
		return err
	}
	fmt.Fprintf(c.Err, "odradek: note: broker %d ignores the ACLs with CIDR ranges, and so does this "+
		"check; newer brokers apply them\n", id)
	for i := range entries {
		if acl.IsNetwork(entries[i].Host) {
			entries[i].Host = "ignored"
		}
	}
	return nil
}
