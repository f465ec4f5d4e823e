package source

import (
	"regexp"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/source/catalog"
)

// The settings with which a user resolves a doubt.
const (
	hidingOptionalSetting = "hiding.optional.entries"
	hidingByNameSetting   = "hiding.by.name.list"
)

// hidingLevel is the kind of name that an entry matches.
type hidingLevel string

// The levels, as the form of their names.
const (
	levelSchemas hidingLevel = "schema"
	levelTables  hidingLevel = "schema.table"
	levelColumns hidingLevel = "schema.table.column"
)

// hidingEntry is one element of a mask's list or of an exclude list.
type hidingEntry struct {
	Setting  string
	Level    hidingLevel
	Pattern  *regexp.Regexp
	Optional bool // it need not match anything
}

// hidingRules are the settings that hide data.
type hidingRules struct {
	Entries []hidingEntry
	// ByName reports whether only the current name of a table or column counts.
	ByName func(name string) bool
}

func (r *hidingRules) matches(level hidingLevel, name string) bool {
	return slices.ContainsFunc(r.Entries, func(e hidingEntry) bool {
		return e.Level == level && e.Pattern.MatchString(name)
	})
}

func (r *hidingRules) excludes(table catalog.Name) bool {
	return r.matches(levelSchemas, table.Schema) || r.matches(levelTables, table.String())
}

func (r *hidingRules) hides(column string) bool { return r.matches(levelColumns, column) }

// patternToken matches an escape, a character class, the start or end of a group, or a bar.
var patternToken = regexp.MustCompile(`\\.|\[(?:\\.|[^\]])*\]|\((?:\?[^:>)]*[:>])?|[|)]`)

// variants returns the entry, and a copy for each alternative in a group without the others: a typo
// in (email|phone) is like one in a list.
func (e hidingEntry) variants() []hidingEntry {
	text := e.Pattern.String()
	variants := []hidingEntry{e}
	var open [][]int // for each open group, where its alternatives start
	for _, span := range patternToken.FindAllStringIndex(text, -1) {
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
