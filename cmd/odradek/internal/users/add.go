package users

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/sasl"
)

const (
	// passwordIterations is the SCRAM iteration count. Clients pay it at each authentication.
	passwordIterations = 2 * sasl.IterationsMin
	// Size limits for a password read from stdin and for a user name.
	newPasswordBytesMax = 4096
	userBytesMax        = 1024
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
		if user == "" || len(user) > userBytesMax || !utf8.ValidString(user) {
			return clierr.Usagef("a user name must be 1 to %d bytes of UTF-8", userBytesMax)
		}
		password, err := newPassword(command.Context(), k.Console, user, fromInput)
		if err != nil {
			return err
		}
		if directory != "" {
			err = AddFirstUser(directory, user, password)
		} else {
			err = k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
				return addUser(ctx, adm, user, password)
			})
		}
		if err == nil {
			fmt.Fprintf(k.Console.Err, "set the password of %s\n", user)
		}
		return err
	}
	return command
}

// addUser sends one request per mechanism, because a request may list a user only once.
func addUser(ctx context.Context, adm *kadm.Client, user, password string) error {
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		responses, err := adm.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: user,
			Mechanism: mechanism, Iterations: passwordIterations, Password: password}})
		if err := alterError("add user "+user, responses[user], err); err != nil {
			return err
		}
	}
	return nil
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
		password, _, err = textfile.Read(c.In, "-", newPasswordBytesMax)
		password = strings.TrimRight(password, "\r\n")
	default:
		err = clierr.Usagef("cannot prompt for a password without a terminal: use --password-stdin")
	}
	if err == nil && (password == "" || strings.ContainsAny(password, "\r\n")) {
		err = clierr.Usagef("the password must be a single non-empty line")
	}
	return password, err
}
