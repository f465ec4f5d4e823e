package groups

import (
	"encoding/csv"
	"slices"
	"strings"
)

// planFields are the fields of a line of a file of offsets, in their order.
var planFields = [...]string{"group", "topic", "partition", "offset"}

// planForm is how a file of offsets is written: --export and Kafka's tool put commas between
// the fields and nothing else; spreadsheets also semicolons or tabs, the fields' names above
// them, in any order and among others, and empty fields at the end.
type planForm struct {
	separator rune
	// first is the line of the first offset: there may be names of fields above it.
	first int
	// columns tells where the names have each of planFields, -1 for a group that is not there;
	// nil without names.
	columns []int
}

// formOf looks at the first line that says something. There is only one separator that makes
// an offset, or names of fields, of it. A line that is neither is left to be refused, cut by the
// first separator that makes enough fields of it.
func formOf(text string) planForm {
	refused := planForm{}
	for _, separator := range []rune{',', ';', '\t'} {
		form := planForm{separator: separator}
		reader := form.reader(text)
		fields, err := reader.Read()
		for err == nil && (len(form.order(fields)) == 0 || setsSeparator(fields)) {
			fields, err = reader.Read()
		}
		if err != nil {
			continue
		}
		form.first, _ = reader.FieldPos(0)
		plain := form.order(fields)
		if _, err := parsePlanned(plain[max(0, len(plain)-3):]); err == nil {
			return form
		}
		if form.columns = columnsOf(fields); form.columns != nil {
			form.first++
			return form
		}
		if len(plain) >= len(planFields)-1 && refused.separator == 0 {
			refused.separator = separator
		}
	}
	if refused.separator == 0 {
		refused.separator = ','
	}
	return refused
}

// setsSeparator reports whether a line is one by which Excel is told the separator: sep=;
func setsSeparator(fields []string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(fields[0])), "sep=")
}

// columnsOf finds the names of the fields in a line, or gives nil: each is once there, and the
// group's may be missing.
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

// reader cuts the file into lines of fields.
func (f planForm) reader(text string) *csv.Reader {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma = f.separator
	reader.FieldsPerRecord = -1
	reader.Comment = '#'
	reader.TrimLeadingSpace = true
	return reader
}

// order gives a line's fields as planFields has them, without the group if there is none;
// nothing for an empty line.
func (f planForm) order(fields []string) []string {
	for len(fields) > 0 && strings.TrimSpace(fields[len(fields)-1]) == "" {
		fields = fields[:len(fields)-1]
	}
	if f.columns == nil || len(fields) == 0 {
		return fields
	}
	var ordered []string
	for _, column := range f.columns {
		if column >= 0 && column < len(fields) {
			ordered = append(ordered, fields[column])
		} else if column >= 0 {
			ordered = append(ordered, "")
		}
	}
	return ordered
}
