package security

import (
	"context"
	"errors"
	"fmt"
	"strings"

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

type userAddition struct {
	*connection.Connector
	guard          *safety.Guard
	user, password string
}

func userAddCommand(k *connection.Connector) *cobra.Command {
	var directory string
	var fromInput bool
	command := &cobra.Command{
		Use:   "add USER [flags]",
		Short: "Add a user or change a password",
		Long: `Create or replace a user's SCRAM-SHA-256 and SCRAM-SHA-512 credentials. Connections that
authenticated with the old password stay open.

If you change the password of the nodes' user, restart each node with it. Until the last restart,
ISRs shrink and writes may fail. Switching the nodes to a second user avoids that.

If all listeners require SASL, the cluster needs a user before its first startup. Use --data to
write the credentials directly to the log directory of each initial node: its
metadata.log.dir, or else the first of log.dirs. kafka-storage.sh format --add-scram works too.`,
		Example: cli.Examples(
			"odradek users add alice                         # prompts for the password",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users add admin --data ./odradek-data   # before the first start",
		),
		Args: cli.Args(1, 1, "the user's name"),
	}
	command.Flags().BoolVar(&fromInput, "password-stdin", false,
		"read the new password from stdin")
	command.Flags().StringVar(&directory, "data", "",
		"write to this log `DIRECTORY` before the node's first startup")
	o := &userAddition{Connector: k, guard: safety.New(command, k.Console)}
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		o.user = args[0]
		if err := admin.CheckUserName(o.user); err != nil {
			return cli.Usagef("%v", err)
		}
		if fromInput || !o.guard.DryRun() {
			if o.password, err = newPassword(command.Context(), k.Console, o.user, fromInput); err != nil {
				return err
			}
		}
		if directory != "" {
			err = o.addToDirectory(command.Context(), directory)
		} else {
			err = k.WithChange(command, o.guard, o.prepare)
		}
		if err == nil && !o.guard.DryRun() {
			fmt.Fprintf(k.Console.Err, "set the password of %s\n", o.user)
		}
		return err
	}
	return command
}

func (o *userAddition) prepare(ctx context.Context, client *kgo.Client) (
	c connection.Change, err error) {
	found, err := admin.ListUsers(ctx, admin.AnyBroker(client), o.user)
	if c.Impact = o.impact(len(found) > 0); errors.Is(err, kerr.ClusterAuthorizationFailed) {
		c.Warnings = append(c.Warnings, userUnlisted)
	} else if err != nil {
		return c, err
	}
	c.Basis = found
	c.Apply = func(ctx context.Context) error {
		return admin.SetPassword(ctx, kadm.NewClient(client), o.user, o.password)
	}
	return c, nil
}

func (o *userAddition) addToDirectory(ctx context.Context, directory string) error {
	credentials, err := firstUsers(directory)
	if err != nil {
		return err
	}
	exists := false
	for _, credential := range credentials {
		exists = exists || credential.Name == o.user
	}
	impact := o.impact(exists)
	impact.Target = "log directory " + directory
	if approved, err := o.guard.Approve(ctx, impact); !approved {
		return err
	}
	return addFirstUser(directory, o.user, o.password)
}

// impact describes the change. An unusual name is only a warning, because the user can log in.
func (o *userAddition) impact(exists bool) (i safety.Impact) {
	if exists {
		i.Effects = []string{fmt.Sprintf("replace the password of the existing user %q", o.user)}
		return i
	}
	if err := impact.CheckUser(o.user); err != nil {
		i.Warnings = []string{err.Error()}
	}
	if o.guard.DryRun() || i.Warnings != nil {
		i.Effects = []string{fmt.Sprintf("add user %q", o.user)}
	}
	return i
}

// newPassword reads one line from stdin, or prompts twice on a terminal.
func newPassword(ctx context.Context, c *cli.Console, user string, fromInput bool) (
	password string, err error) {
	switch {
	case c.InTerminal:
		var again string
		if password, err = cli.PromptSecret(ctx, "New password for "+user+": "); err == nil {
			again, err = cli.PromptSecret(ctx, "Confirm password: ")
		}
		if err == nil && again != password {
			err = errors.New("the passwords do not match")
		}
	case fromInput:
		password, _, err = cli.ReadText(c.In, "-", admin.PasswordBytesMax)
		password = strings.TrimRight(password, "\r\n")
	default:
		err = cli.Usagef("cannot prompt for a password without a terminal: use --password-stdin")
	}
	if invalid := admin.CheckPassword(password); err == nil && invalid != nil {
		err = cli.Usagef("%v", invalid)
	}
	return password, err
}
