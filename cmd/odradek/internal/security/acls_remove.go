package security

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/acl"
)

type aclRemoval struct {
	*connection.Connector
	impact.ACLRemoval
	flags    *aclFlags
	args     []string
	ifExists bool
}

func aclRemoveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove" + aclUse,
		Short: "Remove the ACLs that match the arguments exactly",
		Long: `Remove the ACLs that match the arguments exactly. If one does not exist, none is removed
unless you pass --if-exists. Any principal, name and host that "odradek acls list" shows is
accepted, even an invalid one.`,
		Example: cli.Examples(
			"odradek acls remove alice read orders --group mail",
			"odradek acls remove alice write payments --deny",
		),
	}
	o, guard := &aclRemoval{Connector: k, flags: addACLFlags(command)}, safety.New(command, k.Console)
	denials := command.Flags().Bool("deny", false, "remove deny ACLs instead of allow ACLs")
	command.Flags().BoolVar(&o.flags.literal, "literal", false,
		"treat a final * as part of the name instead of as a prefix pattern")
	command.Flags().BoolVar(&o.ifExists, "if-exists", false, "skip the ACLs that do not exist")
	command.RunE = func(command *cobra.Command, args []string) error {
		o.args, o.ACLRemoval = args, impact.ACLRemoval{User: args[0], Host: o.flags.host,
			Permission: acl.Allow, Patterns: o.flags.patterns(args[2:])}
		if *denials {
			o.Permission = acl.Deny
		}
		if len(o.Patterns) == 0 {
			return errNoResource
		}
		for word := range strings.SplitSeq(args[1], ",") {
			operation, err := acl.ParseOperation(word)
			if err != nil {
				return cli.Usagef("%v", err)
			}
			o.Operations = append(o.Operations, operation)
		}
		return k.WithChange(command, guard, o.prepare)
	}
	return command
}

func (o *aclRemoval) prepare(ctx context.Context, client *kgo.Client) (
	c connection.Change, err error) {
	var policy impact.ACLPolicy
	var entries []acl.Entry
	err = admin.RetryUnknown(ctx, client, admin.ErrUnknownACL, func() (err error) {
		if policy, err = readPolicy(ctx, o.Connector, client); err == nil {
			entries, err = o.Select(policy.Entries)
		}
		return err
	})
	switch requested, invalid := o.flags.entries(o.args, o.Permission); {
	case err == nil:
		c.Warnings = aclWarnings(policy.Deleting(entries...))
	case !errors.Is(err, admin.ErrUnknownACL) && !errors.Is(err, kerr.ClusterAuthorizationFailed):
		return c, explainACLError(err)
	case invalid != nil:
		return c, invalid
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		// The ACL to remove may be the one that denies listing.
		entries, c.Warnings = portable(requested), []string{aclUnlisted}
	case o.ifExists:
		// A list or pattern is never found, although the ACLs that it stands for remain.
		missing := slices.DeleteFunc(portable(requested), func(e acl.Entry) bool {
			return slices.Contains(entries, e)
		})
		if err := impact.CheckACLs(missing); err != nil {
			return c, cli.Usagef("%v", err)
		}
		if len(entries) == 0 {
			fmt.Fprintln(o.Console.Err, "no ACL to remove")
			return c, nil
		}
		c.Warnings = aclWarnings(policy.Deleting(entries...))
	default:
		return c, &cli.Error{Message: err.Error() + "; nothing was changed",
			Hint: "list the ACLs with `odradek acls list`; a DENY ACL needs --deny, and a LITERAL name " +
				"that ends in * needs --literal; --if-exists skips missing ACLs"}
	}
	for _, e := range entries {
		c.Effects = append(c.Effects, fmt.Sprint("remove ", e))
	}
	c.Basis = entries
	c.Apply = func(ctx context.Context) error { return o.apply(ctx, client, entries) }
	return c, nil
}

func (o *aclRemoval) apply(ctx context.Context, client *kgo.Client, entries []acl.Entry) error {
	errs, err := admin.DeleteACLs(ctx, admin.AnyBroker(client), entries)
	if err != nil {
		return err
	}
	for i, err := range slices.Backward(errs) {
		if o.ifExists && errors.Is(err, admin.ErrUnknownACL) {
			entries, errs = slices.Delete(entries, i, i+1), slices.Delete(errs, i, i+1)
		}
	}
	return reportACLs(o.Console, "removed", entries, errs)
}
