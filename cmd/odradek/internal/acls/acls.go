package acls

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/acl"
	"odradek/core/metadata/config"
)

// Command returns `odradek acls`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "acls",
		Short: "Manage ACLs and check a user's permissions",
		Long: `Manage ACLs and check a user's permissions. Deny ACLs take precedence over allow ACLs.
Permission to read, write, delete or alter a resource implies permission to describe it.

The operations are read, write, create, delete, alter, describe, describe-configs, alter-configs,
cluster-action, idempotent-write and all. A resource name that ends in * is a prefix pattern. The
user * matches all users.`,
		Example: cmdline.Examples(
			"odradek acls allow alice read orders --group mail",
			"odradek acls allow shop write,create 'orders-*'",
			"odradek acls check alice write orders",
			"odradek acls list",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, createCommand(k, acl.Allow), createCommand(k, acl.Deny),
		removeCommand(k), listCommand(k), checkCommand(k))
}

func listCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [USER] [flags]",
		Short: "List all ACLs, or those that apply to a user",
		Long: `List all ACLs, or those that apply to a user.

Piped output is tab-separated: principal, permission, operation, resource, pattern, name, host.`,
		Example: cmdline.Examples("odradek acls list", "odradek acls list alice --json"),
		Args:    cmdline.Args(0, 1, "a user"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
				entries, err := listACLs(ctx, client)
				if err != nil {
					return err
				}
				rows := &console.Table{Empty: "no ACLs; add one with `odradek acls allow USER read TOPIC`",
					Columns: []string{"principal", "permission", "operation", "resource", "pattern", "name",
						"host"}}
				for _, e := range entries {
					if len(args) == 0 || e.Principal == acl.EveryUser ||
						e.Principal == principalOf(args[0]).String() {
						rows.Add(e.Principal, e.Permission.String(), e.Operation.String(), e.Resource.String(),
							e.Type.String(), e.Name, e.Host)
					}
				}
				return k.Console.Print(rows, *asJSON)
			})
	}
	return command
}

// listACLs returns all ACL entries, sorted.
func listACLs(ctx context.Context, client *kgo.Client) (entries []acl.Entry, err error) {
	all := kmsg.DescribeACLsRequest{ResourceType: kmsg.ACLResourceTypeAny,
		ResourcePatternType: kmsg.ACLResourcePatternTypeAny, Operation: kmsg.ACLOperationAny,
		PermissionType: kmsg.ACLPermissionTypeAny}
	response, err := all.RequestWith(ctx, client)
	if err != nil {
		return nil, clierr.Wrap("list ACLs", err)
	}
	for _, r := range response.Resources {
		pattern := acl.Pattern{Resource: acl.ResourceType(r.ResourceType),
			Type: acl.PatternType(r.ResourcePatternType), Name: r.ResourceName}
		for _, a := range r.ACLs {
			entries = append(entries, acl.Entry{Pattern: pattern, Principal: a.Principal, Host: a.Host,
				Operation: acl.Operation(a.Operation), Permission: acl.Permission(a.PermissionType)})
		}
	}
	slices.SortFunc(entries, func(a, b acl.Entry) int { return a.Compare(&b) })
	return entries, responseError("list ACLs", response.ErrorCode, response.ErrorMessage)
}

// responseError converts the error code of an ACL response to an error, or nil.
func responseError(operation string, code int16, message *string) error {
	switch err := kerr.ErrorForCode(code); {
	case errors.Is(err, kerr.SecurityDisabled):
		return &clierr.Error{Message: "the broker has no authorizer, so all operations are allowed",
			Hint: "start it with --" + config.AuthorizerClass + " " + config.StandardAuthorizer +
				" --" + config.SuperUsers + " User:NAME"}
	case err != nil && message != nil:
		return clierr.WrapResponse(operation, err, *message)
	default:
		return clierr.Wrap(operation, err)
	}
}
