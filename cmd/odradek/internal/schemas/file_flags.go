package schemas

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/schema"
)

// fileFlags describe the schema in a file.
type fileFlags struct {
	format     string
	references []string
}

func addFileFlags(command *cobra.Command) *fileFlags {
	f := &fileFlags{}
	command.Flags().StringVar(&f.format, "type", "",
		"the file's `TYPE`: avro, protobuf or json\n(default: by its extension or content)")
	command.Flags().StringArrayVar(&f.references, "reference", nil,
		"a type, import or $ref of the file, as\n`NAME=SUBJECT[@VERSION]`; may be repeated")
	return f
}

// readFile returns the definition for a subject that is in a file, or on stdin if paths is empty.
func (s *session) readFile(
	ctx context.Context, f *fileFlags, subject string, paths []string,
) (d schema.Definition, err error) {
	format := []string{""}
	if f.format != "" {
		known := []string{string(schema.Avro), string(schema.Protobuf), string(schema.JSON)}
		if format, err = cli.ParseEnums("--type", []string{f.format}, known); err != nil {
			return d, err
		}
	}
	if len(paths) == 0 && s.InTerminal {
		return d, cli.Usagef("specify a schema file after the subject, or - for standard input")
	}
	d, err = ReadFile(s.In, append(paths, "-")[0], schema.Type(format[0]))
	if errors.Is(err, errUnknownType) {
		return d, &cli.Error{Message: err.Error(), Hint: "pass --type avro or --type json"}
	} else if err != nil {
		return d, err
	}
	for _, text := range f.references {
		reference, err := parseReference(text)
		if err != nil {
			return d, err
		} else if reference.Version == schema.Latest { // a reference must not change its meaning
			target := schema.Qualify(subject, reference.Subject)
			v, err := s.registry.ByVersion(ctx, target, schema.Latest)
			if err != nil {
				return d, s.explain("read the referenced subject", target, err)
			}
			reference.Version = v.Version
		}
		d.References = append(d.References, reference)
	}
	return d, nil
}

// parseReference cuts at the last separators, because a name can be a URL.
func parseReference(text string) (r schema.Reference, err error) {
	at := strings.LastIndexByte(text, '=')
	r = schema.Reference{Name: text[:max(at, 0)], Subject: text[at+1:], Version: schema.Latest}
	if at := strings.LastIndexByte(r.Subject, '@'); at >= 0 {
		r.Version, err = parseVersion(r.Subject[at+1:])
		r.Subject = r.Subject[:at]
	}
	if err != nil || r.Name == "" || r.Subject == "" {
		return r, cli.Usagef("--reference %q: expected NAME=SUBJECT or NAME=SUBJECT@VERSION", text)
	}
	return r, nil
}

// formatReferences is the inverse of parseReference.
func formatReferences(references []schema.Reference) []string {
	texts := []string{}
	for _, r := range references {
		texts = append(texts, fmt.Sprintf("%s=%s@%d", r.Name, r.Subject, r.Version))
	}
	return texts
}
