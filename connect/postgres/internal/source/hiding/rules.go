package hiding

import (
	"regexp"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/source/catalog"
)

// The settings with which a user resolves a doubt.
const (
	OptionalSetting = "hiding.optional.entries"
	ByNameSetting   = "hiding.by.name.list"
)

// Level is the kind of name that an entry matches.
type Level string

// The levels, as the form of their names.
const (
	Schemas Level = "schema"
	Tables  Level = "schema.table"
	Columns Level = "schema.table.column"
)

// Entry is one element of a mask's list or of an exclude list.
type Entry struct {
	Setting  string
	Level    Level
	Pattern  *regexp.Regexp
	Optional bool // it need not match anything
}

// Rules are the settings that hide data.
type Rules struct {
	Entries []Entry
	// ByName reports whether only the current name of a table or column counts.
	ByName func(name string) bool
}

func (r *Rules) matches(level Level, name string) bool {
	return slices.ContainsFunc(r.Entries, func(e Entry) bool {
		return e.Level == level && e.Pattern.MatchString(name)
	})
}

func (r *Rules) excludes(table catalog.Name) bool {
	return r.matches(Schemas, table.Schema) || r.matches(Tables, table.String())
}

func (r *Rules) hides(column string) bool { return r.matches(Columns, column) }

// token matches an escape, a character class, the start or end of a group, or a bar.
var token = regexp.MustCompile(`\\.|\[(?:\\.|[^\]])*\]|\((?:\?[^:>)]*[:>])?|[|)]`)

// variants returns the entry, and a copy for each alternative in a group without the others: a typo
// in (email|phone) is like one in a list.
func (e Entry) variants() []Entry {
	text := e.Pattern.String()
	variants := []Entry{e}
	var open [][]int // for each open group, where its alternatives start
	for _, span := range token.FindAllStringIndex(text, -1) {
		start, end := span[0], span[1]
		last := len(open) - 1
		switch {
		case text[start] == '(':
			open = append(open, []int{end})
		case last < 0:
		case text[start] == '|':
			open[last] = append(open[last], end)
		case text[start] == ')':
			bounds := append(open[last], end)
			open = open[:last]
			repeated := strings.IndexAny(text[end:], "*+{") == 0
			if repeated || len(bounds) == 2 {
				continue
			}
			for i := range len(bounds) - 1 {
				alternative := text[bounds[i] : bounds[i+1]-1]
				pattern, err := regexp.Compile(text[:bounds[0]] + alternative + text[start:])
				if err == nil { // otherwise the parentheses were quoted
					e.Pattern = pattern
					variants = append(variants, e)
				}
			}
		}
	}
	return variants
}
