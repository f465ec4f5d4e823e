package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"odradek/core/base/units"
)

// Table is tabular output. It is printed as aligned columns with a header on a terminal, as
// tab-separated raw values without a header in a pipe, or as one JSON object per row.
type Table struct {
	// Columns are the column names. JSONName derives the JSON field names from them.
	Columns []string
	Rows    [][]any
	// Empty is printed on a terminal if there are no rows.
	Empty string
}

// Add appends a row. A nil value is an empty cell.
func (t *Table) Add(values ...any) { t.Rows = append(t.Rows, values) }

// DropEmptyColumns removes the columns that are empty in every row. Use it only for terminals,
// because scripts rely on fixed columns.
func (t *Table) DropEmptyColumns() {
	var empty []string
	for i, column := range t.Columns {
		hasValue := func(row []any) bool { return FormatTerminal(row[i]) != FormatTerminal(nil) }
		if !slices.ContainsFunc(t.Rows, hasValue) {
			empty = append(empty, column)
		}
	}
	if len(t.Rows) > 0 {
		t.Drop(empty...)
	}
}

// Drop removes the named columns.
func (t *Table) Drop(columns ...string) {
	for _, column := range columns {
		i := slices.Index(t.Columns, column)
		if i < 0 {
			continue
		}
		t.Columns = slices.Delete(t.Columns, i, i+1)
		for j, row := range t.Rows {
			t.Rows[j] = slices.Delete(row, i, i+1)
		}
	}
}

// JSONFlag adds --json to a command.
func JSONFlag(command *cobra.Command) *bool {
	return command.Flags().Bool("json", false, "print one JSON object per line")
}

// Print writes a table to stdout.
func (c *Console) Print(t *Table, asJSON bool) error {
	var out strings.Builder
	var err error
	switch {
	case asJSON:
		err = t.writeJSON(&out)
	case c.OutTerminal && len(t.Rows) == 0:
		fmt.Fprintln(&out, c.complete(t.Empty))
	case c.OutTerminal:
		t.writeAligned(&out)
	default:
		t.writeTabbed(&out)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(c.Out, out.String())
	return err
}

// Aligned returns the table as a terminal shows it.
func (t *Table) Aligned() string {
	var out strings.Builder
	t.writeAligned(&out)
	return out.String()
}

func (t *Table) writeAligned(out io.Writer) {
	cells := make([][]string, 0, len(t.Rows)+1)
	titles := make([]string, len(t.Columns))
	for i, column := range t.Columns {
		titles[i] = strings.ToUpper(column)
	}
	cells = append(cells, titles)
	right := make([]bool, len(t.Columns))
	for i := range right {
		right[i] = true
	}
	for _, row := range t.Rows {
		line := make([]string, len(row))
		for i, value := range row {
			line[i] = FormatTerminal(value)
			right[i] = right[i] && isNumber(value)
		}
		cells = append(cells, line)
	}
	width := widths(cells)
	for _, line := range cells {
		fmt.Fprintln(out, alignLine(line, width, right))
	}
}

func widths(cells [][]string) []int {
	width := make([]int, len(cells[0]))
	for _, line := range cells {
		for i, cell := range line {
			width[i] = max(width[i], utf8.RuneCountInString(cell))
		}
	}
	return width
}

func alignLine(line []string, width []int, right []bool) string {
	var out strings.Builder
	for i, cell := range line {
		pad := strings.Repeat(" ", width[i]-utf8.RuneCountInString(cell))
		if right[i] {
			out.WriteString(pad + cell)
		} else {
			out.WriteString(cell + pad)
		}
		out.WriteString("   ")
	}
	return strings.TrimRight(out.String(), " ")
}

func (t *Table) writeTabbed(out io.Writer) {
	for _, row := range t.Rows {
		for i, value := range row {
			if i > 0 {
				io.WriteString(out, "\t")
			}
			io.WriteString(out, FormatPipe(value))
		}
		io.WriteString(out, "\n")
	}
}

func (t *Table) writeJSON(out io.Writer) error {
	for _, row := range t.Rows {
		io.WriteString(out, "{")
		for i, value := range row {
			if i > 0 {
				io.WriteString(out, ",")
			}
			encoded, err := EncodeJSON(value)
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%q:%s", JSONName(t.Columns[i]), encoded)
		}
		io.WriteString(out, "}\n")
	}
	return nil
}

func isNumber(value any) bool {
	switch value.(type) {
	case int, int16, int32, int64, float64, units.ByteSize, nil:
		return true
	}
	return false
}

// FormatTerminal formats a value for a terminal.
func FormatTerminal(value any) string {
	switch v := value.(type) {
	case nil:
		return "-"
	case bool:
		if v {
			return "yes"
		}
		return "no"
	}
	if text := plainCell(value); text != "" {
		return Escape(text)
	}
	return "-"
}

// fieldEscapes escapes the field and line separators of piped output. Other control characters are
// left unchanged, so that a script can pass a name that contains them back to a command.
var fieldEscapes = strings.NewReplacer("\t", `\t`, "\n", `\n`, "\r", `\r`)

// FormatPipe formats a value for a pipe.
func FormatPipe(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case units.ByteSize:
		return fmt.Sprint(int64(v))
	case units.Timestamp:
		return fmt.Sprint(int64(v))
	}
	return fieldEscapes.Replace(plainCell(value))
}

// plainCell is the formatting that terminals and pipes share. Lists are comma-separated.
func plainCell(value any) string {
	if list, ok := value.([]string); ok {
		return strings.Join(list, ",")
	}
	if list, ok := value.([]int32); ok {
		parts := make([]string, len(list))
		for i, n := range list {
			parts[i] = fmt.Sprint(n)
		}
		return strings.Join(parts, ",")
	}
	return fmt.Sprint(value)
}

// NonNegative returns n as a table cell, or an empty cell for Kafka's "unknown" value, -1.
func NonNegative(n int64) any {
	if n < 0 {
		return nil
	}
	return n
}

// Optional returns *value as a table cell, or an empty cell if value is nil.
func Optional[T any](value *T) any {
	if value == nil {
		return nil
	}
	return *value
}
