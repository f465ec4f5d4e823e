package users

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/internal/app/admin"
)

func addCommand(k *connection.Connector) *cobra.Command {
	var directory string
	var fromInput bool
	command := &cobra.Command{
		Use:   "add USER [flags]",
		Short: "Add a user or change a password",
		Long: `Create or replace a user's SCRAM-SHA-256 and SCRAM-SHA-512 credentials. Connections that
authenticated with the old password stay open.

If all listeners require SASL, the cluster needs a user before its first startup. Use --data to
write the credentials directly to the log directory of each initial node: its
metadata.log.dir, or else the first of log.dirs.`,
		Example: cmdline.Examples(
			"odradek users add alice                         # prompts for the password",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users add admin --data ./odradek-data   # before the first start",
		),
		Args: cmdline.Args(1, 1, "the user's name"),
	}
	command.Flags().BoolVar(&fromInput, "password-stdin", false,
		"read the new password from stdin")
	command.Flags().StringVar(&directory, "data", "",
		"write to this log `DIRECTORY` before the node's first startup")
	command.RunE = func(command *cobra.Command, args []string) error {
		user := args[0]
		if err := admin.CheckUserName(user); err != nil {
			return clierr.Usagef("%v", err)
		}
		password, err := newPassword(command.Context(), k.Console, user, fromInput)
		if err != nil {
			return err
		}
		if directory != "" {
			err = AddFirstUser(directory, user, password)
		} else {
			err = k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
				return admin.SetPassword(ctx, adm, user, password)
			})
		}
		if err == nil {
			fmt.Fprintf(k.Console.Err, "set the password of %s\n", user)
		}
		return err
	}
	return command
}

// newPassword reads one line from stdin, or prompts twice on a terminal.
func newPassword(ctx context.Context, c *console.Console, user string, fromInput bool) (
	password string, err error) {
	switch {
	case c.InTerminal:
		var again string
		if password, err = console.PromptSecret(ctx, "New password for "+user+": "); err == nil {
			again, err = console.PromptSecret(ctx, "Confirm password: ")
		}
		if err == nil && again != password {
			err = errors.New("the passwords do not match")
		}
	case fromInput:
		password, _, err = textfile.Read(c.In, "-", admin.PasswordBytesMax)
		password = strings.TrimRight(password, "\r\n")
	default:
		err = clierr.Usagef("cannot prompt for a password without a terminal: use --password-stdin")
	}
	if invalid := admin.CheckPassword(password); err == nil && invalid != nil {
		err = clierr.Usagef("%v", invalid)
	}
	return password, err
}
