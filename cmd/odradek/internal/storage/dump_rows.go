package storage

import (
	"fmt"
	"strings"

	"odradek/cmd/internal/cli"
)

// rowField is a named value of a row.
type rowField struct {
	name  string
	value any
}

// row prints one row as aligned columns, JSON or tab-separated fields. widths applies to aligned
// output: 0 omits a field, and a negative width left-aligns it.
func (d *dump) row(kind string, widths []int, fields ...rowField) {
	switch {
	case d.verify:
	case *d.asJSON:
		d.json(kind, fields)
	case d.isTerminal():
		d.aligned(kind, widths, fields)
	default:
		d.out.WriteString(kind)
		for _, f := range fields {
			d.out.WriteByte('\t')
			d.out.WriteString(cli.FormatPipe(f.value))
		}
		d.out.WriteByte('\n')
	}
}

func (d *dump) json(kind string, fields []rowField) {
	encodedFile, _ := cli.EncodeJSON(d.file)
	fmt.Fprintf(d.out, `{"kind":%q,"file":%s`, kind, encodedFile)
	for _, f := range fields {
		encoded, err := cli.EncodeJSON(f.value)
		if err != nil {
			encoded = "null"
		}
		fmt.Fprintf(d.out, ",%q:%s", cli.JSONName(f.name), encoded)
	}
	d.out.WriteString("}\n")
}

func (d *dump) aligned(kind string, widths []int, fields []rowField) {
	titles := make([]string, len(fields))
	for i, f := range fields {
		titles[i] = strings.ToUpper(f.name)
	}
	if d.headerKind != kind {
		d.headerKind = kind
		d.padded(widths, titles, titles)
	}
	values := make([]string, len(fields))
	for i, f := range fields {
		values[i] = cli.FormatTerminal(f.value)
	}
	d.padded(widths, titles, values)
}

// padded writes a line of columns that are at least as wide as their titles.
func (d *dump) padded(widths []int, titles, cells []string) {
	var line strings.Builder
	for i, cell := range cells {
		switch {
		case widths[i] > 0:
			fmt.Fprintf(&line, "  %*s", max(widths[i], len(titles[i])), cell)
		case widths[i] < 0:
			fmt.Fprintf(&line, "  %-*s", max(-widths[i], len(titles[i])), cell)
		}
	}
	fmt.Fprintln(d.out, strings.TrimRight(line.String(), " "))
}

// summary prints a file's summary line. Tab-separated output has none.
func (d *dump) summary(format string, args ...any) {
	text := cli.Escape(fmt.Sprintf(format, args...))
	switch {
	case *d.asJSON:
		d.json("summary", []rowField{{"summary", text}})
	case d.verify:
		fmt.Fprintf(d.out, "%s: %s\n", d.file, text)
	case d.isTerminal():
		fmt.Fprintf(d.out, "  %s\n", text)
	}
}
