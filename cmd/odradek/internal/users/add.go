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
	// passwordIterations is how often a new password is hashed. Clients do as much at each login.
	passwordIterations = 2 * sasl.IterationsMin
	// newPasswordBytesMax bounds what is read of the standard input, userBytesMax a name.
	newPasswordBytesMax = 4096
	userBytesMax        = 1024
)

func usersAddCommand(k *connection.Connector) *cobra.Command {
	var directory string
	var fromInput bool
	command := &cobra.Command{
		Use:   "add USER [flags]",
		Short: "Add a user, or give one a new password",
		Long: `Add a user of SCRAM-SHA-256 and SCRAM-SHA-512, or give one a new password. Connections that
have logged in with the old one stay.

A cluster whose listeners all have SASL needs a user before it starts for the first time: --data
writes into a log directory instead of asking a broker. Do that for each node it begins with.`,
		Example: cmdline.Examples(
			"odradek users add alice                         # asks for the password",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users add admin --data ./odradek-data   # before the first start",
		),
		Args: cmdline.Args(1, 1, "the user's name"),
	}
	command.Flags().BoolVar(&fromInput, "password-stdin", false,
		"read the new password from the standard input")
	command.Flags().StringVar(&directory, "data", "",
		"write to this log `DIRECTORY`, on which no node has run yet")
	command.RunE = func(command *cobra.Command, args []string) error {
		user := args[0]
		if user == "" || len(user) > userBytesMax || !utf8.ValidString(user) {
			return clierr.Usagef("a user's name is 1 to %d bytes of UTF-8", userBytesMax)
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

// addUser takes a request for each mechanism: none may name a user twice.
func addUser(ctx context.Context, adm *kadm.Client, user, password string) error {
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		answers, err := adm.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: user,
			Mechanism: mechanism, Iterations: passwordIterations, Password: password}})
		if err := alteredUser("add user "+user, answers[user], err); err != nil {
			return err
		}
	}
	return nil
}

// newPassword reads one line of the standard input, or asks twice at a terminal.
func newPassword(ctx context.Context, c *console.Console, user string, fromInput bool) (
	password string, err error) {
	switch {
	case c.InTerminal:
		var again string
		if password, err = console.PromptSecret(ctx, "New password of "+user+": "); err == nil {
			again, err = console.PromptSecret(ctx, "Once more: ")
		}
		if err == nil && again != password {
			err = errors.New("the two passwords differ")
		}
	case fromInput:
		password, _, err = textfile.Read(c.In, "-", newPasswordBytesMax)
		password = strings.TrimRight(password, "\r\n")
	default:
		err = clierr.Usagef("there is no terminal to ask for the password: give it with --password-stdin")
	}
	if err == nil && (password == "" || strings.ContainsAny(password, "\r\n")) {
		err = clierr.Usagef("the password must be one line, and not empty")
	}
	return password, err
}
