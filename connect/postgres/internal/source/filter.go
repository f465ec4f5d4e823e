package source

import (
	"regexp"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/source/catalog"
)

// listElement matches one element of a list, up to the next comma that is neither escaped nor in a
// repetition such as {1,3}.
var listElement = regexp.MustCompile(`(?:\\.|\{\d+,\d*\}|[^,])+`)

// patterns match whole names and ignore case, as in Debezium.
type patterns []*regexp.Regexp

func (p patterns) match(name string) bool {
	return slices.ContainsFunc(p, func(r *regexp.Regexp) bool { return r.MatchString(name) })
}

// spells reports whether an entry is the name itself, rather than a pattern for several.
func (p patterns) spells(name string) bool {
	return slices.ContainsFunc(p, func(r *regexp.Regexp) bool {
		return strings.EqualFold(strings.ReplaceAll(entryOf(r), `\`, ""), name)
	})
}

type filter struct{ include, exclude patterns }

// allows reports whether an object with the given alternative names passes the filter: at least one
// name is included, and none is excluded.
func (f filter) allows(names ...string) bool {
	return (f.include == nil || slices.ContainsFunc(names, f.include.match)) &&
		!slices.ContainsFunc(names, f.exclude.match)
}

// captures reports whether the include and exclude lists select a table, by its own name or that of
// its partition root.
func (c *config) captures(table, root catalog.Name) bool {
	return c.schemas.allows(table.Schema, root.Schema) &&
		c.tables.allows(table.String(), root.String())
}

// keyRule is one entry of message.key.columns.
type keyRule struct{ table, columns patterns }

func (p *parser) patterns(setting, list string) (compiled patterns) {
	for _, element := range listElement.FindAllString(list, -1) {
		if element = strings.TrimSpace(element); element == "" {
			continue
		}
		r, err := regexp.Compile("(?is)^(?:" + element + ")$")
		p.require(err == nil, setting, "must be regular expressions in RE2 syntax (no lookaround)")
		compiled = append(compiled, r)
	}
	return compiled
}

// entryOf returns a pattern as the user wrote it.
func entryOf(pattern *regexp.Regexp) string {
	return strings.TrimSuffix(strings.TrimPrefix(pattern.String(), "(?is)^(?:"), ")$")
}

func (p *parser) filter(kind string) filter {
	include, exclude := kind+".include.list", kind+".exclude.list"
	f := filter{p.patterns(include, p.String(include)), p.patterns(exclude, p.String(exclude))}
	p.require(f.include == nil || f.exclude == nil, exclude, "cannot be combined with "+include)
	return f
}

func (p *parser) keyRules() (rules []keyRule) {
	const setting = "message.key.columns"
	for entry := range strings.SplitSeq(p.String(setting), ";") {
		if strings.TrimSpace(entry) == "" {
			continue
		}
		table, columns, _ := strings.Cut(entry, ":")
		rule := keyRule{p.patterns(setting, table), p.patterns(setting, columns)}
		p.require(rule.table != nil && rule.columns != nil, setting,
			"each entry must have the form schema.table:column,column")
		rules = append(rules, rule)
	}
	return rules
}
