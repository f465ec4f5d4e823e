package acls

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/acl"
	"odradek/internal/app/admin"
)

// createCommand returns `acls allow` or `acls deny`.
func createCommand(k *connection.Connector, permission acl.Permission) *cobra.Command {
	verb := strings.ToLower(permission.String())
	command := &cobra.Command{
		Use:   verb + aclUse,
		Short: "Add ACLs that " + verb + " operations for a user",
		Example: cmdline.Examples(
			"odradek acls "+verb+" alice read orders --group mail",
			"odradek acls "+verb+" shop write 'orders-*' --transactional-id 'shop-*'",
			"odradek acls "+verb+" '*' describe --cluster --host 192.0.2.7",
		),
	}
	flags := addACLFlags(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		entries, err := flags.entries(args, permission)
		if err != nil {
			return err
		}
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
				return createACLs(ctx, k.Console, client, entries)
			})
	}
	return command
}

func createACLs(ctx context.Context, c *console.Console, client *kgo.Client,
	entries []acl.Entry) error {
	for i := range entries {
		entries[i] = portable(entries[i])
	}
	errs, err := admin.CreateACLs(ctx, client, entries)
	if err != nil {
		return err
	}
	return reportACLs(c, "added", entries, errs)
}

func removeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove" + aclUse,
		Short: "Remove the ACLs that match the arguments exactly",
		Example: cmdline.Examples(
			"odradek acls remove alice read orders --group mail",
			"odradek acls remove alice write payments --deny",
		),
	}
	flags := addACLFlags(command)
	denials := command.Flags().Bool("deny", false, "remove deny ACLs instead of allow ACLs")
	command.RunE = func(command *cobra.Command, args []string) error {
		permission := acl.Allow
		if *denials {
			permission = acl.Deny
		}
		entries, err := flags.entries(args, permission)
		if err != nil {
			return err
		}
		return k.WithClients(command,
			func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
				return deleteACLs(ctx, k.Console, client, entries)
			})
	}
	return command
}

// deleteACLs deletes the entries. Brokers compare hosts as text, so an IPv6 host is tried both as
// given and in Apache Kafka's form. An entry is reported as not found only if neither form exists.
func deleteACLs(ctx context.Context, c *console.Console, client *kgo.Client,
	entries []acl.Entry) error {
	var forms []acl.Entry
	for _, e := range entries {
		forms = append(forms, slices.Compact([]acl.Entry{e, portable(e)})...)
	}
	results, err := admin.DeleteACLs(ctx, client, forms)
	if err != nil {
		return err
	}
	var reported []acl.Entry
	var errs []error
	for i, err := range results {
		if !errors.Is(err, admin.ErrUnknownACL) {
			reported, errs = append(reported, forms[i]), append(errs, err)
		}
	}
	for _, e := range entries {
		if !slices.Contains(reported, e) && !slices.Contains(reported, portable(e)) {
			reported = append(reported, e)
			errs = append(errs, &clierr.Error{Message: "ACL not found: " + e.String(),
				Hint: "list the ACLs with `odradek acls list`"})
		}
	}
	return reportACLs(c, "removed", reported, errs)
}

// portable returns e with its host in the text form that Apache Kafka matches connections against.
func portable(e acl.Entry) acl.Entry {
	e.Host = admin.PortableACLHost(e.Host)
	return e
}

// reportACLs prints the entries that were changed and returns the distinct errors of the rest.
func reportACLs(c *console.Console, verb string, entries []acl.Entry, errs []error) (failed error) {
	reported := map[string]bool{}
	for i, err := range errs {
		if err = explain(err); err == nil {
			fmt.Fprintln(c.Err, verb, entries[i])
		} else if !reported[err.Error()] {
			reported[err.Error()], failed = true, errors.Join(failed, err)
		}
	}
	return failed
}
