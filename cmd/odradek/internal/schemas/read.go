package schemas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
)

func (s *session) listCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "list [FILTER] [flags]",
		Short: "List the subjects, with their latest versions",
		Long: `List the subjects of all contexts, with their latest versions.

Piped output is tab-separated: subject, version, id, type, deleted.`,
		Example: cli.Examples(
			"odradek schemas list",
			"odradek schemas list order      # subjects containing order",
		),
		Args: cli.Args(0, 1, "a name filter"),
	}
	asJSON := cli.JSONFlag(command)
	deleted := command.Flags().Bool("deleted", false, "include soft-deleted subjects")
	return s.run(command, func(ctx context.Context, args []string) error {
		subjects, err := s.registry.Subjects(ctx, *deleted)
		if err != nil {
			return s.registry.Explain("list subjects", err)
		}
		subjects = slices.DeleteFunc(subjects, func(subject string) bool {
			return !strings.Contains(subject, strings.Join(args, ""))
		})
		t := &cli.Table{Columns: []string{"subject", "version", "id", "type", "deleted"},
			Empty: "no subjects; add one with `odradek schemas register SUBJECT FILE`"}
		t.Rows, err = client.Each(subjects, func(subject string) ([]any, error) {
			v, err := s.registry.ByVersion(ctx, subject, schema.Latest)
			if errors.Is(err, schema.ErrNotFound) {
				return []any{subject, nil, nil, nil, true}, nil
			}
			return []any{subject, v.Version, v.ID, v.Format(), false}, s.explain("read", subject, err)
		})
		if err != nil {
			return err
		} else if s.OutTerminal && !*asJSON && !*deleted {
			t.Drop("deleted")
		}
		return s.Print(t, *asJSON)
	})
}

func (s *session) versionsCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "versions SUBJECT [flags]",
		Short: "List the versions of a subject",
		Long: `List the versions of a subject.

Piped output is tab-separated: version, id, type, deleted, references.`,
		Example: "odradek schemas versions orders-value --deleted",
		Args:    cli.Args(1, 1, "a subject"),
	}
	asJSON := cli.JSONFlag(command)
	deleted := command.Flags().Bool("deleted", false, "include soft-deleted versions")
	return s.run(command, func(ctx context.Context, args []string) error {
		history, err := s.registry.History(ctx, args[0], *deleted)
		if err != nil {
			return s.explain("read", args[0], err)
		}
		t := &cli.Table{Columns: []string{"version", "id", "type", "deleted", "references"}}
		for _, v := range history {
			t.Add(v.Version.Version, v.ID, v.Format(), v.Deleted, formatReferences(v.References))
		}
		if s.OutTerminal && !*asJSON {
			if t.DropEmptyColumns(); !*deleted {
				t.Drop("deleted")
			}
		}
		return s.Print(t, *asJSON)
	})
}

func (s *session) getCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "get [SUBJECT [VERSION]] [flags]",
		Short: "Print a schema",
		Long: `Print a version of a subject, by default the latest, or the schema with an ID. JSON is
indented; --json has the text as the registry stores it, and its references.`,
		Example: cli.Examples(
			"odradek schemas get orders-value",
			"odradek schemas get orders-value 2 > order.avsc",
			"odradek schemas get --id 42",
			"odradek schemas get :.staging: --id 42      # in a context",
		),
		Args: cli.Args(0, 2, "a subject"),
	}
	asJSON := cli.JSONFlag(command)
	id := command.Flags().Int32("id", 0, "print the schema with the ID `N`")
	return s.run(command, func(ctx context.Context, args []string) (err error) {
		var v schema.Version
		switch byID := command.Flags().Changed("id"); {
		case byID && len(args) == 2 || !byID && len(args) == 0:
			return cli.Usagef("specify a subject and optionally a version, or else --id N")
		case byID:
			v, err = s.registry.ByID(ctx, strings.Join(args, ""), int(*id))
			err = s.registry.Explain(fmt.Sprint("read schema ", *id), err)
		default:
			v, err = s.version(ctx, args[0], append(args, "latest")[1])
		}
		if err != nil {
			return err
		} else if v.Type = v.Format(); *asJSON {
			return s.printJSON(v)
		} else if s.OutTerminal {
			fmt.Fprintln(s.Err, heading(v))
		}
		return s.printText(formats.Pretty(v.Definition))
	})
}

// version reads the version that an argument names.
func (s *session) version(ctx context.Context, subject, text string) (schema.Version, error) {
	number, err := parseVersion(text)
	if err != nil {
		return schema.Version{}, err
	}
	v, err := s.registry.ByVersion(ctx, subject, number)
	return v, s.explain("read", subject, err)
}

func heading(v schema.Version) string {
	text := fmt.Sprintf("ID %d, %s", v.ID, v.Format())
	if v.Version > 0 {
		text = fmt.Sprintf("%s version %d, %s", v.Subject, v.Version, text)
	}
	if len(v.References) > 0 {
		text += ", with references " + strings.Join(formatReferences(v.References), ", ")
	}
	return cli.Escape(text)
}
