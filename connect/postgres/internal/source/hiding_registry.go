package source

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// hidingRegistry keeps masks and exclusions attached to the tables and columns that they have
// matched. It does no I/O, and stays empty without entries.
//
// Settings have names, but a table is its OID and a column its number. The registry stores the
// names that each has had (hiding_history.go), and an entry that matches any of them applies
// (hiding_lookup.go). Where that leaves a doubt, the result is an error, never a visible value.
type hidingRegistry struct {
	rules    hidingRules
	database string
	tables   map[uint32]*tableHistory
	surveyed string // identifies the definitions that Update saw last

	stored map[uint32]string // the states that are in the offsets
	dirty  bool
}

// Outdated reports whether a survey differs from that of the last Update.
func (r *hidingRegistry) Outdated(s catalog.Survey) bool {
	return len(r.rules.Entries) > 0 && definitionsOf(s) != r.surveyed
}

func definitionsOf(s catalog.Survey) string {
	text := fmt.Append(nil, len(s.Tables))
	for _, t := range s.Tables {
		text = fmt.Appendln(text, t.OID, t.Name, t.Inherits, t.Definition, t.LastColumn, t.Restricted,
			t.Inputs)
	}
	return string(text)
}

// Update records a survey, and returns the required entries that have never matched. The stream
// needs no change before the LSN passed.
func (r *hidingRegistry) Update(s catalog.Survey, passed uint64) (unmatched []hidingEntry) {
	u := hidingUpdate{hidingRegistry: r, lsn: s.LSN, before: r.tables,
		now: map[uint32]*catalog.Table{}, owners: map[catalog.Name]*tableHistory{},
		schemas: map[uint32]map[string]uint64{}}
	maps.DeleteFunc(u.before, func(_ uint32, t *tableHistory) bool { return len(t.Aliases) == 0 })
	u.index(s)
	r.tables = map[uint32]*tableHistory{}
	for _, now := range s.Tables {
		u.visit(now)
	}
	for _, e := range r.rules.Entries {
		if !e.Optional {
			unmatched = append(unmatched, e.variants()...)
		}
	}
	for _, t := range r.tables {
		r.prune(t)
		unmatched = slices.DeleteFunc(unmatched, t.matchedBy)
	}
	// A dropped table stays for its last changes, or as the proof that an entry is no typo.
	for _, oid := range slices.Backward(slices.Sorted(maps.Keys(u.before))) {
		if u.now[oid] != nil {
			continue
		}
		t := u.before[oid]
		t.Gone = cmp.Or(t.Gone, s.LSN)
		if t.Gone > passed || slices.ContainsFunc(unmatched, t.matchedBy) {
			r.tables[oid] = t
			unmatched = slices.DeleteFunc(unmatched, t.matchedBy)
		}
	}
	r.surveyed = definitionsOf(s)
	r.dirty = true
	return unmatched
}

func (t *tableHistory) matchedBy(e hidingEntry) bool {
	return slices.ContainsFunc(t.names(e.Level), e.Pattern.MatchString)
}

// prune removes the aliases that hide nothing.
func (r *hidingRegistry) prune(t *tableHistory) {
	t.Aliases = slices.DeleteFunc(t.Aliases, func(a alias) bool {
		if !a.ColumnsOnly && r.rules.excludes(a.Name) {
			return false
		}
		if slices.ContainsFunc(t.Columns, r.inDoubt) {
			return false
		}
		alone := tableHistory{Aliases: []alias{a}, Columns: t.Columns}
		return !slices.ContainsFunc(alone.names(levelColumns), r.rules.hides)
	})
}

func (r *hidingRegistry) inDoubt(c columnHistory) bool {
	return c.Replaces != "" && r.rules.hides(c.Replaces)
}

// hiddenAs returns the qualified names by which entries match a column with the given names.
func (r *hidingRegistry) hiddenAs(t *tableHistory, names ...string) []string {
	return slices.DeleteFunc(t.qualify(names...),
		func(name string) bool { return !r.rules.hides(name) })
}

// hidingUpdate is one call of hidingRegistry.Update.
type hidingUpdate struct {
	*hidingRegistry
	lsn     uint64
	before  map[uint32]*tableHistory
	now     map[uint32]*catalog.Table
	owners  map[catalog.Name]*tableHistory // before, by name
	schemas map[uint32]map[string]uint64   // the names of each schema, and since when they are known
}

func (u *hidingUpdate) index(s catalog.Survey) {
	for _, now := range s.Tables {
		u.now[now.OID] = now
	}
	for _, oid := range slices.Sorted(maps.Keys(u.before)) {
		t := u.before[oid]
		if owner := u.owners[t.Name]; owner == nil || owner.Gone != 0 {
			u.owners[t.Name] = t
		}
		for _, a := range t.Aliases {
			if u.schemas[a.SchemaOID] == nil {
				u.schemas[a.SchemaOID] = map[string]uint64{}
			}
			u.schemas[a.SchemaOID][a.Name.Schema] = a.Since
		}
	}
}

// visit returns the new history of a table, which includes that of its schema and its ancestors.
func (u *hidingUpdate) visit(now *catalog.Table) *tableHistory {
	if t := u.tables[now.OID]; t != nil {
		return t
	}
	before := cmp.Or(u.before[now.OID], &tableHistory{})
	t := before.advance(now, u.lsn)
	u.tables[now.OID] = t
	for schema, since := range u.schemas[now.SchemaOID] {
		name := catalog.Name{Schema: schema, Table: now.Table}
		t.remember(alias{Name: name, SchemaOID: now.SchemaOID, Since: since})
	}
	for _, oid := range now.Inherits {
		if parent := u.now[oid]; parent != nil {
			t.inherit(u.visit(parent), !parent.Partitioned)
		}
	}
	u.markReplacements(before, t)
	if predecessor := u.owners[now.Name]; predecessor != nil && predecessor != before {
		t.inherit(predecessor, true)
		u.markReplacements(predecessor, t)
	}
	u.markGenerated(t, now.Inputs)
	return t
}

// markGenerated marks the columns that are computed from a hidden one. The mark outlasts the
// expression, as the values do.
func (u *hidingUpdate) markGenerated(t *tableHistory, inputs map[int][]int) {
	for generated, numbers := range inputs {
		c := &t.Columns[generated-1]
		for _, number := range numbers {
			hidden := u.hiddenAs(t, t.Columns[number-1].names()...)
			if len(hidden) > 0 && !u.inDoubt(*c) {
				c.Replaces = hidden[0]
			}
		}
	}
}

// markReplacements marks the new columns of a table that has lost a hidden one. A migration can
// rename a column by copying it, or the whole table.
func (u *hidingUpdate) markReplacements(before, t *tableHistory) {
	for _, old := range before.Columns {
		if old.Gone != 0 || t.column(old.Name) != nil {
			continue
		}
		renamed := slices.ContainsFunc(t.Columns,
			func(c columnHistory) bool { return c.Gone == 0 && c.knownAs(old.Name) })
		hidden := u.hiddenAs(before, old.names()...)
		if renamed || len(hidden) == 0 {
			continue
		}
		existed := func(name string) bool { return before.column(name) != nil }
		for i, c := range t.Columns {
			if c.Gone == 0 && !slices.ContainsFunc(c.names(), existed) {
				t.Columns[i].Replaces = hidden[0]
			}
		}
	}
}
