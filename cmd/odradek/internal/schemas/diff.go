package schemas

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/schema"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

func (s *session) diffCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "diff SUBJECT [OLD [NEW]] [flags]",
		Short: "Compare two versions, or a version and a file",
		Long: `Print the differences between two schemas as a unified diff, or nothing if there are none.
OLD is a version; NEW is a version, a file, or - for stdin. By default they are the last two
versions. A single version or file is compared with the latest version.

Without --reference, a file has the references of the version that it is compared with.`,
		Example: cli.Examples(
			"odradek schemas diff orders-value",
			"odradek schemas diff orders-value 1 3",
			"odradek schemas diff orders-value order.avsc",
		),
		Args: cli.Args(1, 3, "a subject"),
	}
	asJSON, file := cli.JSONFlag(command), addFileFlags(command)
	return s.run(command, func(ctx context.Context, args []string) error {
		subject := args[0]
		names, err := s.diffOperands(ctx, subject, args[1:])
		if err != nil {
			return err
		}
		before, err := s.version(ctx, subject, names[0])
		if err != nil {
			return err
		}
		var after schema.Version
		label := func(v schema.Version) string { return fmt.Sprintf("%s version %d", subject, v.Version) }
		switch {
		case !isVersion(names[1]):
			after.Definition, err = s.candidate(ctx, file, subject, names[1], &before.Definition)
		case file.format != "" || file.references != nil:
			return cli.Usagef("--type and --reference require a file")
		default:
			after, err = s.version(ctx, subject, names[1])
			names[1] = label(after)
		}
		if err != nil {
			return err
		}
		lines := formats.DiffLines(before.Definition, after.Definition)
		return s.printDiff(label(before), names[1], lines, *asJSON)
	})
}

func isVersion(argument string) bool {
	return argument == "latest" || argument != "-" && strings.Trim(argument, "-0123456789") == ""
}

// diffOperands applies the defaults of OLD and NEW.
func (s *session) diffOperands(
	ctx context.Context, subject string, given []string,
) ([]string, error) {
	switch {
	case len(given) == 2:
		return given, nil
	case len(given) == 1 && isVersion(given[0]):
		return []string{given[0], "latest"}, nil
	case len(given) == 1:
		return []string{"latest", given[0]}, nil
	}
	numbers, err := s.registry.Versions(ctx, subject, false)
	if err != nil {
		return nil, s.explain("read", subject, err)
	} else if len(numbers) < 2 {
		return nil, &cli.Error{Message: "subject " + subject + " has only one version",
			Hint: "to compare it with a file, add the file's name"}
	}
	return []string{fmt.Sprint(numbers[len(numbers)-2]), fmt.Sprint(numbers[len(numbers)-1])}, nil
}

// candidate reads a file. It prints both it and stored in the same way, so that the diff omits what
// a registry discards.
func (s *session) candidate(
	ctx context.Context, f *fileFlags, subject, path string, stored *schema.Definition,
) (schema.Definition, error) {
	d, err := s.readFile(ctx, f, subject, []string{path})
	if err != nil {
		return d, err
	} else if f.references == nil && d.Format() == stored.Format() {
		d.References = stored.References
	}
	d.Metadata, d.RuleSet = stored.Metadata, stored.RuleSet // a new version inherits them
	for _, one := range []*schema.Definition{&d, stored} {
		source, err := serde.Source(ctx, s.registry, subject, *one)
		if err != nil {
			return d, s.explain("read the references of", subject, err)
		}
		parsed, err := formats.Parse(source)
		if err == nil {
			one.Text = parsed.Text()
		} else if one == &d {
			return d, fmt.Errorf("%s is not a valid %s schema: %w", path, d.Format(), err)
		}
	}
	return d, nil
}

func (s *session) printDiff(before, after string, lines []string, asJSON bool) error {
	if asJSON {
		return s.printJSON(struct {
			Old   string   `json:"old"`
			New   string   `json:"new"`
			Equal bool     `json:"equal"`
			Lines []string `json:"lines"`
		}{before, after, lines == nil, append([]string{}, lines...)})
	} else if lines == nil {
		if s.OutTerminal {
			fmt.Fprintf(s.Err, "%s and %s are equal\n", before, after)
		}
		return nil
	}
	return s.printText(fmt.Sprintf("--- %s\n+++ %s\n%s\n",
		cli.Escape(before), cli.Escape(after), strings.Join(lines, "\n")))
}
