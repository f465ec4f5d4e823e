package groups

import (
	"encoding/csv"
	"slices"
	"strings"
)

// planFields are the columns of an offsets file, in their default order.
var planFields = [...]string{"group", "topic", "partition", "offset"}

// csvDialect is the format of an offsets file. --export and Kafka's tool write plain CSV.
// Spreadsheets may use semicolons or tabs, a header line, reordered or extra columns, and trailing
// empty fields.
type csvDialect struct {
	separator rune
	// first is the number of the first line after any header.
	first int
	// columns holds the index of each of planFields, with -1 for a missing group column. It is nil if
	// there is no header.
	columns []int
}

// detectDialect determines the format of an offsets file. It picks the separator with which the
// first line parses as an offset entry or a header, skipping blank lines, comments and "sep="
// lines. If none does, it picks the first separator that yields enough fields, so that the later
// parse error names the invalid field.
func detectDialect(text string) csvDialect {
	fallback := csvDialect{}
	for _, separator := range []rune{',', ';', '\t'} {
		dialect := csvDialect{separator: separator}
		reader := dialect.reader(text)
		fields, err := reader.Read()
		for err == nil && (len(dialect.order(fields)) == 0 || setsSeparator(fields)) {
			fields, err = reader.Read()
		}
		if err != nil {
			continue
		}
		dialect.first, _ = reader.FieldPos(0)
		plain := dialect.order(fields)
		if _, err := parsePlanned(plain[max(0, len(plain)-3):]); err == nil {
			return dialect
		}
		if dialect.columns = columnsOf(fields); dialect.columns != nil {
			dialect.first++
			return dialect
		}
		if len(plain) >= len(planFields)-1 && fallback.separator == 0 {
			fallback.separator = separator
		}
	}
	if fallback.separator == 0 {
		fallback.separator = ','
	}
	return fallback
}

// setsSeparator reports whether a line is an Excel directive such as "sep=;".
func setsSeparator(fields []string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(fields[0])), "sep=")
}

// columnsOf returns the index of each of planFields in a header line. It returns nil if a name is
// repeated, or if a name other than "group" is missing.
func columnsOf(titles []string) []int {
	columns := make([]int, len(planFields))
	for i, name := range planFields {
		named := func(title string) bool { return strings.EqualFold(strings.TrimSpace(title), name) }
		at := slices.IndexFunc(titles, named)
		if at < 0 && i > 0 || slices.ContainsFunc(titles[at+1:], named) {
			return nil
		}
		columns[i] = at
	}
	return columns
}

// reader returns a CSV reader for the dialect.
func (d csvDialect) reader(text string) *csv.Reader {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma = d.separator
	reader.FieldsPerRecord = -1
	reader.Comment = '#'
	reader.TrimLeadingSpace = true
	return reader
}

// order returns a line's fields in the order of planFields, omitting a missing group column. The
// result is empty for a blank line.
func (d csvDialect) order(fields []string) []string {
	for len(fields) > 0 && strings.TrimSpace(fields[len(fields)-1]) == "" {
		fields = fields[:len(fields)-1]
	}
	if d.columns == nil || len(fields) == 0 {
		return fields
	}
	var ordered []string
	for _, column := range d.columns {
		if column >= 0 && column < len(fields) {
			ordered = append(ordered, fields[column])
		} else if column >= 0 {
			ordered = append(ordered, "")
		}
	}
	return ordered
}
