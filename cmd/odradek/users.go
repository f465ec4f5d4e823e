package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func usersCommand(c *console) *cobra.Command {
	command := &cobra.Command{
		Use:   "users",
		Short: "Add, list and remove users who log in with a password",
		Long: `Add, list and remove the users who log in by SCRAM at listeners with SASL. Their passwords
never leave this command: the cluster keeps salted keys.`,
		Example: example(
			"odradek users add admin --data ./odradek-data   # before the first start",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users list",
			"odradek users remove alice",
		),
	}
	k := connect(c, command)
	return group(command, usersAddCommand(k), usersListCommand(k), usersRemoveCommand(k))
}

func usersListCommand(k *connection) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List users and their mechanisms",
		Long: `List the users of SCRAM, a line for each mechanism that they have.

In a pipe: tab-separated user, mechanism, iterations.`,
		Example: example("odradek users list", "odradek users list --json"),
		Args:    wants(0, 0, "nothing"),
	}
	asJSON := jsonFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.admin(command, func(ctx context.Context, admin *kadm.Client) error {
			users, err := admin.DescribeUserSCRAMs(ctx)
			if err != nil {
				return fail("list users", err)
			}
			rows := &table{columns: []string{"user", "mechanism", "iterations"},
				empty: "no users; `odradek users add NAME` makes one"}
			for _, user := range users.Sorted() {
				for _, credential := range user.CredInfos {
					rows.add(user.User, credential.Mechanism.String(), credential.Iterations)
				}
			}
			return k.console.print(rows, *asJSON)
		})
	}
	return command
}

func usersRemoveCommand(k *connection) *cobra.Command {
	command := &cobra.Command{
		Use:   "remove USER... [flags]",
		Short: "Remove users, and close their connections",
		Long: `Remove users. Their connections are closed once what they have asked is answered. Their
ACLs, quotas and delegation tokens stay.`,
		Example: example("odradek users remove alice", "odradek users remove alice bob"),
		Args:    wants(1, -1, "the users to remove"),
	}
	command.RunE = func(command *cobra.Command, users []string) error {
		return k.admin(command, func(ctx context.Context, admin *kadm.Client) (failed error) {
			for _, user := range users {
				err := removeUser(ctx, admin, user)
				if failed = errors.Join(failed, err); err == nil {
					fmt.Fprintf(k.console.err, "removed %s\n", user)
				}
			}
			return failed
		})
	}
	return command
}

func removeUser(ctx context.Context, admin *kadm.Client, user string) error {
	found := false
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		answers, err := admin.AlterUserSCRAMs(ctx,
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
		return &fault{sentence: fmt.Sprintf("there is no user %q", user),
			hint: "`odradek users list` shows the users"}
	}
	return nil
}

// alteredUser is what went wrong with a request about one user, or nil.
func alteredUser(about string, answer kadm.AlteredUserSCRAM, err error) error {
	if err == nil && answer.Err != nil {
		return refused(about, answer.Err, answer.ErrMessage)
	}
	return fail(about, err)
}
