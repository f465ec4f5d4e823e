package security

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

func userRemoveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove USER... [flags]",
		Short: "Remove users, and close their connections",
		Long: `Remove users. Their connections are closed after in-flight requests complete. The
delegation tokens that they own or have created expire, except in Apache Kafka. Their ACLs and
quotas are kept. If a user does not exist, none is removed unless you pass --if-exists.`,
		Example: cli.Examples("odradek users remove alice", "odradek users remove alice bob --yes"),
		Args:    cli.Args(1, -1, "the users to remove"),
	}
	guard := safety.New(command, k.Console)
	ifExists := command.Flags().Bool("if-exists", false, "skip the users that do not exist")
	command.RunE = func(command *cobra.Command, args []string) error {
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			names := slices.Compact(slices.Sorted(slices.Values(args)))
			return prepareUserRemoval(ctx, k, client, names, *ifExists)
		})
	}
	return command
}

func prepareUserRemoval(ctx context.Context, k *connection.Connector, client *kgo.Client,
	names []string, ifExists bool) (c connection.Change, err error) {
	c.Warnings = []string{impact.UserRemovalEffect}
	var existing []string
	err = admin.RetryUnknown(ctx, client, admin.ErrUnknownUser, func() (err error) {
		existing, err = findUsers(ctx, client, names)
		return err
	})
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		c.Warnings = append(c.Warnings, userUnlisted)
	case ifExists && errors.Is(err, admin.ErrUnknownUser):
		for _, name := range names {
			// A list or pattern is never found, although the users that it stands for remain.
			if err := impact.CheckUser(name); err != nil && !slices.Contains(existing, name) {
				return c, cli.Usagef("%v", err)
			}
		}
		names = existing
	case err != nil:
		return c, err
	}
	if len(names) == 0 {
		fmt.Fprintln(k.Console.Err, "no user to remove")
		return c, nil
	}
	mechanism := ""
	if self := slices.Index(names, k.Security.User); self >= 0 && k.Security.SASL != nil {
		// Removing the credential that is in use closes the connection, so it must be the last.
		names = append(slices.Delete(names, self, self+1), k.Security.User)
		mechanism = k.Security.SASL.Name()
		c.Warnings = append(c.Warnings, "You are authenticated as "+k.Security.User+
			". Only another administrator can undo this change.")
	}
	for _, name := range names {
		c.Effects = append(c.Effects, fmt.Sprintf("remove user %q", name))
	}
	c.Basis = names
	c.Apply = func(ctx context.Context) (failed error) {
		for _, name := range names {
			err := admin.DeleteUser(ctx, kadm.NewClient(client), name, mechanism)
			if ifExists && errors.Is(err, admin.ErrUnknownUser) {
				continue
			}
			if failed = errors.Join(failed, err); err == nil {
				fmt.Fprintf(k.Console.Err, "removed %s\n", name)
			}
		}
		return failed
	}
	return c, nil
}

// findUsers returns the names that exist. Its error wraps admin.ErrUnknownUser if one does not.
func findUsers(ctx context.Context, client *kgo.Client, names []string) (
	existing []string, err error) {
	found, err := admin.ListUsers(ctx, admin.AnyBroker(client), names...)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if slices.ContainsFunc(found, func(u admin.User) bool { return u.Name == name }) {
			existing = append(existing, name)
		} else if err == nil {
			err = &cli.Error{Message: fmt.Sprintf("user %q does not exist; nothing was changed", name),
				Hint:  "`odradek users list` shows the users; --if-exists skips missing ones",
				Cause: admin.ErrUnknownUser}
		}
	}
	return existing, err
}
