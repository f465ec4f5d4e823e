package schemas

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/schema"
	"odradek/schema/client"
)

// setting is the compatibility level or the mode, which a subject inherits unless it has its own.
type setting struct {
	*session
	noun, column string
	values       []string
	read         func(c *client.Client, ctx context.Context, scope string) (string, bool, error)
	write        func(c *client.Client, ctx context.Context, scope, value string) error
	remove       func(c *client.Client, ctx context.Context, scope string) error
	// removed describes what remove discards.
	removed string
}

func (s *session) configCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "config [SUBJECT] [flags]",
		Short: "Show or change a compatibility level",
		Long: `Show or change the compatibility level of a subject, of a context (:.CONTEXT:), or
without an argument, of the registry. It applies to versions that are registered later.

  BACKWARD   the new schema can read data of the latest version; the default
  FORWARD    the latest version can read data of the new schema
  FULL       both
  NONE       no check

BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE and FULL_TRANSITIVE check against all versions.

Piped output is tab-separated: subject, compatibility, inherited.`,
		Example: cli.Examples(
			"odradek schemas config orders-value",
			"odradek schemas config orders-value --set FULL_TRANSITIVE",
			"odradek schemas config orders-value --unset",
		),
	}
	t := &setting{session: s, noun: "compatibility level", column: "compatibility",
		values: client.Levels, read: (*client.Client).Level, write: (*client.Client).SetLevel,
		remove: (*client.Client).DeleteSettings, removed: "config"}
	return t.command(command, "LEVEL")
}

func (s *session) modeCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "mode [SUBJECT] [flags]",
		Short: "Show or change a mode",
		Long: `Show or change the mode of a subject, of a context (:.CONTEXT:), or without an argument, of
the registry.

  READWRITE   the default
  READONLY    schemas cannot be registered or deleted
  IMPORT      clients choose the IDs and versions, and compatibility is not checked

"odradek schemas import" switches the modes itself.

Piped output is tab-separated: subject, mode, inherited.`,
		Example: cli.Examples(
			"odradek schemas mode",
			"odradek schemas mode orders-value --set READONLY",
		),
	}
	force := command.Flags().Bool("force", false, "allow IMPORT although there are schemas")
	t := &setting{session: s, noun: "mode", column: "mode", values: client.Modes,
		read: (*client.Client).Mode, remove: (*client.Client).DeleteMode, removed: "mode",
		write: func(c *client.Client, ctx context.Context, scope, mode string) error {
			return c.SetMode(ctx, scope, mode, *force)
		}}
	return t.command(command, "MODE")
}

func (t *setting) command(command *cobra.Command, placeholder string) *cobra.Command {
	command.Args = cli.Args(0, 2, "a subject")
	flags, asJSON, guard := command.Flags(), cli.JSONFlag(command), safety.New(command, t.Console)
	value := flags.String("set", "", "change it to this `"+placeholder+"`")
	unset := flags.Bool("unset", false, "remove the subject's own "+t.removed+", to inherit it")
	return t.run(command, func(ctx context.Context, args []string) error {
		scope, set := strings.Join(args, ""), flags.Changed("set")
		if _, err := cli.ParseEnums("", args, t.values); len(args) == 2 ||
			len(args) == 1 && err == nil && !set && !*unset {
			return cli.Usagef("to change the %s, pass --set %s", t.noun, placeholder)
		} else if *unset && (set || scope == "") {
			return cli.Usagef("--unset requires a subject or context, and excludes --set")
		} else if set {
			parsed, err := cli.ParseEnums("--set", []string{*value}, t.values)
			if err != nil {
				return err
			}
			*value = parsed[0]
		}
		if set || *unset {
			if applied, err := t.change(ctx, guard, scope, *value); !applied {
				return err
			}
		}
		current, own, err := t.read(t.registry.Client, ctx, scope)
		if err != nil {
			return t.explain("read the "+t.noun+" of", client.DescribeScope(scope), err)
		} else if t.isMissing(ctx, scope) && !set && !*unset {
			fmt.Fprintf(t.Err, "warning: subject %s does not exist\n", scope)
		}
		return t.Print(&cli.Table{Columns: []string{"subject", t.column, "inherited"},
			Rows: [][]any{{scope, current, !own}}}, *asJSON)
	})
}

// isMissing reports whether a scope is a subject without versions, as after a typing mistake.
func (t *setting) isMissing(ctx context.Context, scope string) bool {
	if _, name := schema.SplitSubject(scope); name == "" {
		return false
	}
	_, err := t.registry.Versions(ctx, scope, false)
	return errors.Is(err, schema.ErrNotFound)
}

// change sets the scope's own value, or removes it if value is empty.
func (t *setting) change(
	ctx context.Context, guard *safety.Guard, scope, value string,
) (applied bool, err error) {
	c, target := t.registry.Client, client.DescribeScope(scope)
	old, own, err := t.read(c, ctx, scope)
	if err != nil {
		return false, t.explain("read the "+t.noun+" of", target, err)
	}
	var impact safety.Impact
	switch {
	case value == "" && own:
		impact.Effects = []string{fmt.Sprintf("discard the %s of %s (%s)", t.removed, target, old)}
	case value == "":
		impact.Effects = []string{fmt.Sprintf("discard the %s of %s, if it has one", t.removed, target)}
	case value != old:
		impact.Effects = []string{fmt.Sprintf("change the %s of %s from %s to %s",
			t.noun, target, old, value)}
	}
	if value != "" && t.isMissing(ctx, scope) {
		impact.Warnings = []string{target + " does not exist yet"}
	}
	if approved, err := t.approve(ctx, guard, impact); !approved {
		return false, err
	}
	if guard.Prompted() {
		if now, _, err := t.read(c, ctx, scope); err == nil && now != old {
			return false, safety.ErrOutdated
		}
	}
	if value == "" {
		err = t.remove(c, ctx, scope)
	} else {
		err = t.write(c, ctx, scope, value)
	}
	return err == nil, t.explain("change the "+t.noun+" of", target, err)
}
