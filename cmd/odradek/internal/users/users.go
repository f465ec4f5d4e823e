package users

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
)

// Command returns `odradek users`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "users",
		Short: "Add, list and remove users who log in with a password",
		Long: `Add, list and remove the users who log in by SCRAM at listeners with SASL. Their passwords
never leave this command: the cluster keeps salted keys.`,
		Example: cmdline.Examples(
			"odradek users add admin --data ./odradek-data   # before the first start",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users list",
			"odradek users remove alice",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, usersAddCommand(k), usersListCommand(k), usersRemoveCommand(k))
}

func usersListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List users and their mechanisms",
		Long: `List the users of SCRAM, a line for each mechanism that they have.

In a pipe: tab-separated user, mechanism, iterations.`,
		Example: cmdline.Examples("odradek users list", "odradek users list --json"),
		Args:    cmdline.Args(0, 0, "nothing"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			users, err := adm.DescribeUserSCRAMs(ctx)
			if err != nil {
				return clierr.Wrap("list users", err)
			}
			rows := &console.Table{Columns: []string{"user", "mechanism", "iterations"},
				Empty: "no users; `odradek users add NAME` makes one"}
			for _, user := range users.Sorted() {
				for _, credential := range user.CredInfos {
					rows.Add(user.User, credential.Mechanism.String(), credential.Iterations)
				}
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

func usersRemoveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove USER... [flags]",
		Short: "Remove users, and close their connections",
		Long: `Remove users. Their connections are closed once what they have asked is answered. Their
ACLs, quotas and delegation tokens stay.`,
		Example: cmdline.Examples("odradek users remove alice", "odradek users remove alice bob"),
		Args:    cmdline.Args(1, -1, "the users to remove"),
	}
	command.RunE = func(command *cobra.Command, users []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) (failed error) {
			for _, user := range users {
				err := removeUser(ctx, adm, user)
				if failed = errors.Join(failed, err); err == nil {
					fmt.Fprintf(k.Console.Err, "removed %s\n", user)
				}
			}
			return failed
		})
	}
	return command
}

func removeUser(ctx context.Context, adm *kadm.Client, user string) error {
	found := false
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		answers, err := adm.AlterUserSCRAMs(ctx,
			[]kadm.DeleteSCRAM{{User: user, Mechanism: mechanism}}, nil)
		if errors.Is(answers[user].Err, kerr.ResourceNotFound) {
			continue
		}
		if err := alteredUser("remove user "+user, answers[user], err); err != nil {
			return err
		}
		found = true
	}
	if !found {
		return &clierr.Error{Message: fmt.Sprintf("there is no user %q", user),
			Hint: "`odradek users list` shows the users"}
	}
	return nil
}

// alteredUser is what went wrong with a request about one user, or nil.
func alteredUser(about string, answer kadm.AlteredUserSCRAM, err error) error {
	if err == nil && answer.Err != nil {
		return clierr.WrapResponse(about, answer.Err, answer.ErrMessage)
	}
	return clierr.Wrap(about, err)
}
