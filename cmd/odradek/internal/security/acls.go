package security

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/acl"
	"odradek/core/metadata/config"
)

// ACLsCommand returns `odradek acls`.
func ACLsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "acls",
		Short: "Manage ACLs and check a user's permissions",
		Long: `Manage ACLs and check a user's permissions. Deny ACLs take precedence over allow ACLs.
Permission to read, write, delete or alter a resource implies permission to describe it.

The operations are read, write, create, delete, alter, describe, describe-configs, alter-configs,
cluster-action, idempotent-write and all. A resource name that ends in * is a prefix pattern. The
user * matches all users. There are no other patterns. Separate topics with spaces, and repeat
--group for several groups.

Permission to alter-configs implies describe-configs. A deny ACL implies no other operation, so
denying read does not deny describe. If no ACL matches, the operation is denied, unless the resource
has no ACL for any user and allow.everyone.if.no.acl.found is true. A node that is starting denies
all but super.users until it has caught up with the metadata.

A CIDR range in --host requires metadata.version 4.4. An IPv6 range matches no IPv4 client.`,
		Example: cli.Examples(
			"odradek acls allow alice read orders --group mail",
			"odradek acls allow shop write,create 'orders-*'",
			"odradek acls check alice write orders",
			"odradek acls list",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, aclCreateCommand(k, acl.Allow), aclCreateCommand(k, acl.Deny),
		aclRemoveCommand(k), aclListCommand(k), aclCheckCommand(k))
}

func aclListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [USER] [flags]",
		Short: "List all ACLs, or those that apply to a user",
		Long: `List all ACLs, or those that apply to a user.

Piped output is tab-separated: principal, permission, operation, resource, pattern, name, host.`,
		Example: cli.Examples("odradek acls list", "odradek acls list alice --json"),
		Args:    cli.Args(0, 1, "a user"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
				entries, err := admin.ListACLs(ctx, client, nil)
				if err != nil {
					return explainACLError(err)
				}
				rows := &cli.Table{Empty: "no ACLs; add one with `odradek acls allow USER read TOPIC`",
					Columns: []string{"principal", "permission", "operation", "resource", "pattern", "name",
						"host"}}
				for _, e := range entries {
					if len(args) == 0 || e.Principal == acl.EveryUser || e.Principal == args[0] ||
						e.Principal == admin.ParsePrincipal(args[0]).String() {
						rows.Add(e.Principal, e.Permission.String(), e.Operation.String(), e.Resource.String(),
							e.Type.String(), e.Name, e.Host)
					}
				}
				return k.Console.Print(rows, *asJSON)
			})
	}
	return command
}

// explainACLError replaces SECURITY_DISABLED, which a broker without an authorizer returns, with a
// clearer message and a hint. It returns other errors unchanged.
func explainACLError(err error) error {
	if errors.Is(err, kerr.SecurityDisabled) {
		return &cli.Error{Message: "the broker has no authorizer, so all operations are allowed",
			Hint: "start it with --" + config.AuthorizerClass + " " + config.StandardAuthorizer +
				" --" + config.SuperUsers + " User:NAME"}
	}
	return err
}
