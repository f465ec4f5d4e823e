package source

import (
	"context"
	"fmt"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
)

func named(name string) func(catalog.Column) bool {
	return func(c catalog.Column) bool { return c.Name == name }
}

// definition is a table as a change or a snapshot has it.
type definition struct {
	namedTable
	columns []catalog.Column
	numbers [][]int // those that each column can have in the catalog
}

// describe applies the settings to a table's columns.
func (s *source) describe(ctx context.Context, d definition) (*event.Table, error) {
	key, err := s.customKey(d.Name, d.Root, d.columns)
	if err != nil {
		return nil, err
	}
	if key == nil {
		key = defaultKey(d.columns)
	}
	return s.newTable(ctx, d, key)
}

// customKey returns the indexes of the columns that message.key.columns selects, if any.
func (s *source) customKey(name, root catalog.Name, columns []catalog.Column) (key []int, _ error) {
	for _, rule := range s.keys {
		if !rule.table.match(name.String()) && !rule.table.match(root.String()) {
			continue
		}
		for _, pattern := range rule.columns {
			exists := slices.ContainsFunc(columns,
				func(c catalog.Column) bool { return pattern.MatchString(c.Name) })
			if !exists && (rule.table.spells(name.String()) || rule.table.spells(root.String())) {
				return nil, fmt.Errorf("message.key.columns: %s matches no column of %s, so records "+
					"would get another key; correct it, or write OLD|NEW after a rename", entryOf(pattern), name)
			}
			for i, c := range columns {
				if pattern.MatchString(c.Name) && !slices.Contains(key, i) {
					key = append(key, i)
				}
			}
		}
		if key == nil {
			s.logger.Warn("message.key.columns matches no column", "table", name.String())
		}
	}
	if !s.events.Skipped.Delete && !deletesIncludeKey(key, columns) {
		return nil, fmt.Errorf("message.key.columns is outside the replica identity, so deletes "+
			"would have no key; run ALTER TABLE %s REPLICA IDENTITY FULL before setting it, "+
			"or add d to skipped.operations", name.SQL())
	}
	return key, nil
}

// defaultKey returns the columns of the primary key if deletes include them, and otherwise those of
// the replica identity index.
func defaultKey(columns []catalog.Column) []int {
	key := ordered(columns, func(c catalog.Column) int { return c.PrimaryOrder })
	if key != nil && deletesIncludeKey(key, columns) {
		return key
	}
	return ordered(columns, func(c catalog.Column) int { return c.IndexOrder })
}

// deletesIncludeKey reports whether every delete includes the key columns. That is trivially true
// for a table without a replica identity, which cannot have deletes.
func deletesIncludeKey(key []int, columns []catalog.Column) bool {
	return !slices.ContainsFunc(key, func(i int) bool { return !columns[i].Identity }) ||
		!slices.ContainsFunc(columns, func(c catalog.Column) bool { return c.Identity })
}

// ordered returns the indexes of the columns with a positive order, sorted by it.
func ordered(columns []catalog.Column, order func(catalog.Column) int) (indexes []int) {
	for i, c := range columns {
		if order(c) > 0 {
			indexes = append(indexes, i)
		}
	}
	slices.SortFunc(indexes, func(a, b int) int { return order(columns[a]) - order(columns[b]) })
	return indexes
}
