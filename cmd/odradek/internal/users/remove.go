package users

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/internal/app/admin"
	"odradek/internal/app/admin/authz"
)

func removeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove USER... [flags]",
		Short: "Remove users, and close their connections",
		Long: `Remove users. Their connections are closed after in-flight requests complete. Their ACLs,
quotas and delegation tokens are kept. If a user does not exist, none is removed.`,
		Example: cmdline.Examples("odradek users remove alice", "odradek users remove alice bob --yes"),
		Args:    cmdline.Args(1, -1, "the users to remove"),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			return prepareRemoval(ctx, k, client, slices.Compact(slices.Sorted(slices.Values(args))))
		})
	}
	return command
}

func prepareRemoval(ctx context.Context, k *connection.Connector, client *kgo.Client,
	names []string) (c connection.Change, err error) {
	c.Warnings = []string{authz.UserRemovalEffect}
	err = admin.RetryUnknown(ctx, client, admin.ErrUnknownUser, func() error {
		return requireUsers(ctx, client, names)
	})
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		c.Warnings = append(c.Warnings, unlisted)
	} else if err != nil {
		return c, err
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
			if failed = errors.Join(failed, err); err == nil {
				fmt.Fprintf(k.Console.Err, "removed %s\n", name)
			}
		}
		return failed
	}
	return c, nil
}

func requireUsers(ctx context.Context, client *kgo.Client, names []string) error {
	found, err := admin.ListUsers(ctx, admin.AnyBroker(client), names...)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.ContainsFunc(found, func(u admin.User) bool { return u.Name == name }) {
			return &clierr.Error{Message: fmt.Sprintf("user %q does not exist; nothing was changed", name),
				Hint: "`odradek users list` shows the users", Cause: admin.ErrUnknownUser}
		}
	}
	return nil
}
