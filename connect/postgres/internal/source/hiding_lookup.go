package source

import (
	"fmt"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// namedTable is a table with the names that a change or a snapshot has for it.
type namedTable struct {
	OID        uint32
	Name, Root catalog.Name
}

// Qualify returns a name under the table and under its root.
func (r namedTable) Qualify(last string) []string {
	return []string{r.Name.String() + "." + last, r.Root.String() + "." + last}
}

func (r *hidingRegistry) byName(rel namedTable) bool {
	return r.rules.ByName(rel.Name.String()) || r.rules.ByName(rel.Root.String())
}

// ExcludedAs returns an excluded name that a table had by an LSN, or an empty string.
func (r *hidingRegistry) ExcludedAs(rel namedTable, lsn uint64) string {
	t := r.tables[rel.OID]
	if t == nil || r.byName(rel) {
		return ""
	}
	for _, a := range t.Aliases {
		if !a.ColumnsOnly && a.Since <= lsn && r.rules.excludes(a.Name) {
			return a.Name.String()
		}
	}
	return ""
}

// HiddenAs returns the qualified names by which entries match the column with a number.
func (r *hidingRegistry) HiddenAs(oid uint32, number int) []string {
	t := r.tables[oid]
	if t == nil || number < 1 || number > len(t.Columns) {
		return nil
	}
	return r.hiddenAs(t, t.Columns[number-1].names()...)
}

// Resolve returns the qualified names by which entries match a column that has one of the numbers.
// It fails if the column may or may not be hidden.
func (r *hidingRegistry) Resolve(rel namedTable, name string, numbers []int) ([]string, error) {
	own := rel.Qualify(name)
	present := tableHistory{Aliases: []alias{{Name: rel.Name}, {Name: rel.Root}}}
	hidden := r.hiddenAs(&present, name)
	t := r.tables[rel.OID]
	if t == nil || slices.ContainsFunc(own, r.rules.ByName) {
		return hidden, nil
	}
	if len(hidden) > 0 && len(numbers) == 1 && numbers[0] <= len(t.Columns) {
		r.learn(t, present.Aliases, name, numbers[0])
	}
	hidden = append(hidden, r.hiddenAs(t, name)...)
	named := len(hidden) > 0
	unanimous := true
	var replaced []string
	for _, number := range numbers {
		names := r.HiddenAs(rel.OID, number)
		hidden = append(hidden, names...)
		unanimous = unanimous && len(names) > 0
		if number <= len(t.Columns) && r.inDoubt(t.Columns[number-1]) {
			replaced = append(replaced, t.Columns[number-1].Replaces)
		}
	}
	suspects := slices.Concat(hidden, replaced)
	if named || unanimous || len(suspects) == 0 {
		return hidden, nil
	}
	return nil, fmt.Errorf("column %s may have the values of the hidden column %s; hide it too, or "+
		"add it to %s", own[0], suspects[0], hidingByNameSetting)
}

// learn records a hidden name that a column had only between two surveys.
func (r *hidingRegistry) learn(t *tableHistory, aliases []alias, name string, number int) {
	c := &t.Columns[number-1]
	if len(r.hiddenAs(t, c.names()...)) > 0 {
		return
	}
	c.remember(name)
	for _, a := range aliases {
		a.ColumnsOnly = true
		t.remember(a)
	}
	r.dirty = true
}

// CheckPartitions fails if a table that is published with the rows of its partitions would reveal
// what is hidden in one of them.
func (r *hidingRegistry) CheckPartitions(parent *catalog.Table, lsn uint64) error {
	if !parent.Partitioned || r.byName(namedTable{parent.OID, parent.Name, parent.Root}) {
		return nil
	}
	conflict := func(hidden string) error {
		return fmt.Errorf("%s cannot be hidden, because its rows are published as those of %s; hide the "+
			"same in that table, or add that table to %s", hidden, parent, hidingByNameSetting)
	}
	for _, leaf := range parent.Leaves {
		if name := r.ExcludedAs(namedTable{leaf.OID, leaf.Name, leaf.Root}, lsn); name != "" {
			return conflict(name)
		}
		t := r.tables[leaf.OID]
		if t == nil || len(t.Aliases) == 0 {
			continue
		}
		for _, c := range t.Columns {
			names := r.hiddenAs(t, c.names()...)
			if c.Gone != 0 || len(names) == 0 {
				continue
			}
			if len(r.HiddenAs(parent.OID, parent.Columns[c.Name])) == 0 {
				return conflict(names[0])
			}
		}
	}
	return nil
}

// CheckDropped fails if a dropped table has the columns of a partitioned table that hides more. The
// stream does not name a partition's parent. A table that a survey has seen on its own may have
// been attached since, but only with all of the parent's columns.
func (r *hidingRegistry) CheckDropped(
	rel namedTable, columns []string, lsn uint64, surveyed bool,
) error {
	if r.tables[rel.OID] != nil || r.byName(rel) {
		return nil
	}
	for oid, t := range r.tables {
		if !t.Partitioned {
			continue
		}
		fits := !surveyed || !slices.ContainsFunc(t.Columns, func(c columnHistory) bool {
			required := c.Gone == 0 && !c.Omissible && c.Since <= lsn
			return required && !slices.ContainsFunc(columns, c.knownAs)
		})
		reveals := r.ExcludedAs(namedTable{oid, t.Name, t.Name}, lsn) != ""
		for _, name := range columns {
			i := slices.IndexFunc(t.Columns, func(c columnHistory) bool { return c.knownAs(name) })
			fits = fits && i >= 0
			if len(r.HiddenAs(oid, i+1)) > 0 && !slices.ContainsFunc(rel.Qualify(name), r.rules.hides) {
				reveals = true
			}
		}
		if fits && reveals {
			return fmt.Errorf("the dropped table %s may have been a partition of %s; hide the same in it "+
				"with an entry that %s also lists, or add it to %s",
				rel.Name, t.Name, hidingOptionalSetting, hidingByNameSetting)
		}
	}
	return nil
}
