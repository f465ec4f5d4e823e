package schemas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/readable"
	"odradek/schema"
	"odradek/schema/client"
)

// Command returns `odradek schemas`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "schemas",
		Short: "Register, compare and manage Avro, Protobuf and JSON schemas",
		Long: `Manage the schemas of a registry: Odradek's, or another with Confluent's REST API.

A subject is a series of schema versions. The values of topic T use the subject T-value, and its
keys T-key. Write a subject of another context as :.CONTEXT:SUBJECT.

The registry is ` + connection.RegistryDefault + ` by default, unless the profile or the environment
selects another cluster than the default one.`,
		Example: cli.Examples(
			"odradek schemas register orders-value order.avsc",
			`echo '{"id": 7}' | odradek produce orders --value-schema latest`,
			"odradek consume orders --decode",
			"odradek schemas check orders-value order-v2.avsc",
			"odradek schemas list --registry-url https://registry.example.com",
		),
	}
	s := &session{Console: c}
	s.connector, s.flags = connection.RegisterRegistry(c, command)
	return cli.Group(command, s.listCommand(), s.getCommand(), s.versionsCommand(),
		s.registerCommand(), s.checkCommand(), s.diffCommand(), s.deleteCommand(), s.configCommand(),
		s.modeCommand(), s.exportCommand(), s.importCommand())
}

// session is the state that the commands share.
type session struct {
	*cli.Console
	connector *connection.Connector
	flags     *connection.RegistryFlags
	registry  *connection.Registry // set before an action runs
}

type action func(ctx context.Context, args []string) error

// run makes a command run body with a client of the registry.
func (s *session) run(command *cobra.Command, body action) *cobra.Command {
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		ctx := command.Context()
		if slices.Contains(args, "") { // an unset shell variable must not select the whole registry
			return cli.Usagef("an argument is empty")
		} else if s.registry, err = s.flags.Connect(ctx, s.connector); err != nil {
			return err
		}
		return body(ctx, args)
	}
	return command
}

// explain adds the operation and a remedy to an error about a subject. err may be nil.
func (s *session) explain(verb, subject string, err error) error {
	explained := s.registry.Explain(verb+" "+subject, err)
	if e, ok := errors.AsType[*cli.Error](explained); ok {
		switch client.Code(err) {
		case client.CodeNoSubject:
			e.Hint = "`odradek schemas list --deleted` shows the subjects, such as TOPIC-value"
		case client.CodeNoVersion:
			e.Hint = "`odradek schemas versions " + cli.Quote(subject) + " --deleted` shows the versions"
		}
	}
	return explained
}

func (s *session) approve(ctx context.Context, g *safety.Guard, i safety.Impact) (bool, error) {
	i.Target = s.registry.Target()
	return g.Approve(ctx, i)
}

// printJSON prints a value as one line.
func (s *session) printJSON(value any) error {
	line, err := cli.EncodeJSON(value)
	if err == nil {
		_, err = fmt.Fprintln(s.Out, line)
	}
	return err
}

// printText prints untrusted text, which is escaped for a terminal.
func (s *session) printText(text string) error {
	if s.OutTerminal {
		text = readable.Escape(strings.ReplaceAll(text, "\r\n", "\n"), "\n\t")
	}
	_, err := fmt.Fprint(s.Out, text)
	return err
}

// parseVersion parses a version number or "latest".
func parseVersion(text string) (int, error) {
	if text == "latest" {
		return schema.Latest, nil
	} else if n, err := strconv.ParseInt(text, 10, 32); err == nil && n > 0 {
		return int(n), nil
	}
	return 0, cli.Usagef("invalid version %q: expected a positive number or latest", text)
}
