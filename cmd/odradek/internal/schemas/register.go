package schemas

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

const normalizeUsage = "ignore differences that have no meaning, such as order"

func (s *session) registerCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "register SUBJECT [FILE] [flags]",
		Short: "Add a schema to a subject",
		Long: `Add the schema in a file, or on stdin, to a subject. The registry rejects it if it is
incompatible. If the subject already has it, nothing changes.

Register each schema that the file imports first, and name it with --reference. A reference without
a version is to the version that is the latest now. The imports google/protobuf/*, google/type/*,
confluent/meta.proto, confluent/type/decimal.proto, confluent/type/variant.proto and
confluent/types/decimal.proto are built in.

Piped output is tab-separated: subject, version, id, type.`,
		Example: cli.Examples(
			"odradek schemas register orders-value order.avsc",
			"odradek schemas register money money.proto",
			"odradek schemas register invoices-value invoice.proto --reference money.proto=money@1",
		),
		Args: cli.Args(1, 2, "a subject and a schema file"),
	}
	asJSON, file := cli.JSONFlag(command), addFileFlags(command)
	normalize := command.Flags().Bool("normalize", false, normalizeUsage)
	return s.run(command, func(ctx context.Context, args []string) error {
		subject := args[0]
		d, err := s.readFile(ctx, file, subject, args[1:])
		if err != nil {
			return err
		}
		id, err := s.registry.Register(ctx, subject, d, *normalize)
		if err != nil {
			return s.explainSchema("register a schema in", subject, d, err)
		}
		var version any // stays empty if the user may write but not read
		if v, err := s.registry.Lookup(ctx, subject, d, *normalize); err == nil && v.ID == id {
			version = v.Version
		}
		return s.Print(&cli.Table{Columns: []string{"subject", "version", "id", "type"},
			Rows: [][]any{{subject, version, id, d.Format()}}}, *asJSON)
	})
}

// explainSchema is like explain, for a request that contains a schema.
func (s *session) explainSchema(verb, subject string, d schema.Definition, err error) error {
	explained := s.explain(verb, subject, err)
	if e, ok := errors.AsType[*cli.Error](explained); ok {
		switch {
		case client.Status(err) == http.StatusConflict:
			e.Hint = "change the schema, or the compatibility level with `odradek schemas config " +
				cli.Quote(subject) + " --set LEVEL`"
		case client.Code(err) == client.CodeInvalidSchema:
			e.Hint = fmt.Sprintf("it was read as %s, which --type changes; each schema that it imports "+
				"needs a --reference", d.Format())
		}
	}
	return explained
}

func (s *session) checkCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "check SUBJECT [FILE] [flags]",
		Short: "Check whether a schema is compatible with a subject",
		Long: `Check whether the schema in a file, or on stdin, meets a subject's compatibility level.
If not, the command prints each reason and exits with status 1. It changes nothing.

Any valid schema is compatible with a subject that does not exist yet. The command then prints a
warning; with --version, it fails.`,
		Example: cli.Examples(
			"odradek schemas check orders-value order.avsc",
			"odradek schemas check orders-value order.avsc --version 1",
		),
		Args: cli.Args(1, 2, "a subject and a schema file"),
	}
	asJSON, file := cli.JSONFlag(command), addFileFlags(command)
	normalize := command.Flags().Bool("normalize", false, normalizeUsage)
	against := command.Flags().String("version", "",
		"check against only this `VERSION`, or latest\n(default: as registration does)")
	return s.run(command, func(ctx context.Context, args []string) (err error) {
		subject, version := args[0], client.AsRegistered
		if command.Flags().Changed("version") {
			if version, err = parseVersion(*against); err != nil {
				return err
			}
		}
		d, err := s.readFile(ctx, file, subject, args[1:])
		if err != nil {
			return err
		}
		reasons, err := s.check(ctx, subject, version, d, *normalize)
		if err != nil {
			return s.explainSchema("check a schema against", subject, d, err)
		}
		return s.printVerdict(subject, reasons, *asJSON)
	})
}

// check also warns if the check cannot fail.
func (s *session) check(
	ctx context.Context, subject string, version int, d schema.Definition, normalize bool,
) ([]string, error) {
	_, err := s.registry.Versions(ctx, subject, false)
	if errors.Is(err, schema.ErrNotFound) && version == client.AsRegistered {
		// Some registries do not parse the schema in this case, and others fail.
		source, err := serde.Source(ctx, s.registry, subject, d)
		var parsed schema.Schema
		if err == nil {
			parsed, err = formats.Parse(source)
		}
		if strict, ok := parsed.(schema.Strict); ok && source.Type == schema.JSON {
			err = strict.CheckNew() // its parser tolerates malformed keywords
		}
		if err == nil {
			fmt.Fprintf(s.Err, "warning: subject %s does not exist, so any valid schema passes\n", subject)
		}
		return nil, err
	} else if err != nil {
		return nil, err
	}
	if level, _, err := s.registry.Level(ctx, subject); err == nil && level == "NONE" {
		fmt.Fprintf(s.Err, "warning: the level of %s is NONE, so any valid schema passes\n", subject)
	}
	return s.registry.Check(ctx, subject, version, d, normalize)
}

func (s *session) printVerdict(subject string, reasons []string, asJSON bool) (err error) {
	switch {
	case asJSON:
		err = s.printJSON(struct {
			Subject    string   `json:"subject"`
			Compatible bool     `json:"compatible"`
			Reasons    []string `json:"reasons"`
		}{subject, len(reasons) == 0, append([]string{}, reasons...)})
	case len(reasons) == 0:
		err = s.printText("compatible\n")
	default:
		err = s.printText(strings.Join(reasons, "\n") + "\n")
	}
	if len(reasons) > 0 { // also if the reader of the output has exited
		return &cli.Error{Message: "the schema is incompatible with subject " + subject}
	}
	return err
}
