package connect

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/connect/worker"
)

func pluginsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "plugins [CLASS] [flags]",
		Short: "List connector classes, or the settings of one",
		Long: `List the connector classes in this binary, or the settings of one.

With --url or --profile, list those of a worker, with its converters, transforms and predicates.
The settings of the built-in classes are also in docs/reference/connectors.md.`,
		Example: cli.Examples("odradek connect plugins", "odradek connect plugins FileStreamSource"),
		Args:    cli.Args(0, 1, "a class"),
	}
	everything := command.Flags().Bool("all", false,
		"also list the settings that this binary ignores\nor rejects, with the reasons")
	hasURL := false
	command.PreRunE = func(*cobra.Command, []string) error {
		flags := command.Flags()
		if hasURL = flags.Changed("url") || flags.Changed("profile") ||
			c.Getenv(cli.ConnectURLVariable) != ""; hasURL {
			return nil
		}
		return flags.Set("profile", "none") // the current profile need not have a worker
	}
	return withRemote(c, command, func(ctx context.Context, r *remote, args []string) error {
		classes, settings := builtinClasses, builtins{*everything}.settings
		if hasURL && !*everything {
			classes, settings = r.Plugins, r.Settings
		}
		if len(args) == 0 {
			all, err := classes(ctx)
			if err != nil {
				return err
			}
			rows := &cli.Table{Columns: []string{"class", "type"}}
			for _, p := range all {
				rows.Add(p.Class, p.Type)
			}
			return r.print(rows)
		}
		all, err := settings(ctx, args[0])
		if err != nil {
			return hintOn(err, http.StatusNotFound, "`odradek connect plugins` lists the classes")
		}
		if c.OutTerminal && !*r.asJSON {
			for _, s := range all {
				fmt.Fprintln(c.Out, describeSetting(s))
			}
			return nil
		}
		rows := &cli.Table{Columns: []string{"setting", "type", "required", "default", "description"}}
		for _, s := range all {
			rows.Add(s.Name, strings.ToLower(s.Type), s.Required, cli.Optional(s.Default),
				s.Documentation)
		}
		return r.print(rows)
	})
}

// describeSetting returns a heading and a wrapped description, which is too long for a table.
func describeSetting(s connectapi.Setting) string {
	kind := strings.ToLower(s.Type)
	if s.Required {
		kind += ", required"
	} else if s.Default != nil && *s.Default != "" {
		kind += ", default " + *s.Default
	}
	lines := []string{cli.Escape(s.Name + " (" + kind + ")")}
	lines = append(lines, cli.WrapText(cli.Escape(s.Documentation))...)
	return strings.Join(lines, "\n    ")
}

func builtinClasses(context.Context) (all []connectapi.Plugin, _ error) {
	for _, p := range builtinPlugins() {
		kind := "sink"
		if p.OpenSource != nil {
			kind = "source"
		}
		all = append(all, connectapi.Plugin{Class: p.Name, Type: kind})
	}
	return all, nil
}

// builtins describes the plugins in the binary.
type builtins struct{ withUnimplemented bool }

func (b builtins) settings(_ context.Context, class string) (all []connectapi.Setting, _ error) {
	settings, err := worker.Settings(builtinPlugins(), class)
	for _, s := range settings {
		if s.Prefix {
			s.Name += "*"
		}
		switch unsupported := s.Unsupported != "" && len(s.Values) == 0; {
		case (s.Ignored || unsupported) && !b.withUnimplemented:
			continue
		case unsupported:
			s.Doc = "Unsupported: " + s.Unsupported + "."
		case s.Ignored:
			s.Doc = "Ignored. " + s.Doc
		}
		s.Doc = connectapi.AppendList(s.Doc, "Values", s.Values)
		s.Doc = connectapi.AppendList(s.Doc, "Aliases", s.Aliases)
		row := connectapi.Setting{Name: s.Name, Type: s.Type.String(), Required: s.Required,
			Documentation: s.Doc}
		if s.Default != "" {
			row.Default = &s.Default
		}
		all = append(all, row)
	}
	return all, err
}
