package acls

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/acl"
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
	var q kmsg.CreateACLsRequest
	for _, e := range entries {
		q.Creations = append(q.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(e.Resource), ResourceName: e.Name,
			ResourcePatternType: kmsg.ACLResourcePatternType(e.Type), Principal: e.Principal, Host: e.Host,
			Operation: kmsg.ACLOperation(e.Operation), PermissionType: kmsg.ACLPermissionType(e.Permission)})
	}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return clierr.Wrap("add ACLs", err)
	}
	var errs []error
	for _, r := range response.Results {
		errs = append(errs, responseError("add ACLs", r.ErrorCode, r.ErrorMessage))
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

func deleteACLs(ctx context.Context, c *console.Console, client *kgo.Client,
	entries []acl.Entry) error {
	var q kmsg.DeleteACLsRequest
	for _, e := range entries {
		q.Filters = append(q.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(e.Resource), ResourceName: &e.Name,
			ResourcePatternType: kmsg.ACLResourcePatternType(e.Type), Principal: &e.Principal, Host: &e.Host,
			Operation: kmsg.ACLOperation(e.Operation), PermissionType: kmsg.ACLPermissionType(e.Permission)})
	}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return clierr.Wrap("remove ACLs", err)
	}
	var errs []error
	for i, r := range response.Results {
		err := responseError("remove ACLs", r.ErrorCode, r.ErrorMessage)
		for _, match := range r.MatchingACLs {
			err = errors.Join(err, responseError("remove ACLs", match.ErrorCode, match.ErrorMessage))
		}
		if err == nil && len(r.MatchingACLs) == 0 && i < len(entries) {
			err = &clierr.Error{Message: "ACL not found: " + entries[i].String(),
				Hint: "list the ACLs with `odradek acls list`"}
		}
		errs = append(errs, err)
	}
	return reportACLs(c, "removed", entries, errs)
}

// reportACLs prints the entries that were changed and returns the distinct errors of the rest.
func reportACLs(c *console.Console, done string, entries []acl.Entry, errs []error) (failed error) {
	if len(errs) != len(entries) {
		return clierr.Wrap("change ACLs", clierr.ErrMissingResult)
	}
	reported := map[string]bool{}
	for i, err := range errs {
		if err == nil {
			fmt.Fprintln(c.Err, done, entries[i])
		} else if !reported[err.Error()] {
			reported[err.Error()], failed = true, errors.Join(failed, err)
		}
	}
	return failed
}
