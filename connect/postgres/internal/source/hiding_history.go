package source

import (
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// tableHistory is the history of one OID. Its LSNs are those of surveys, so each follows its event.
type tableHistory struct {
	Name        catalog.Name `json:"name"` // the last one
	Partitioned bool         `json:"partitioned,omitempty"`
	Gone        uint64       `json:"gone,omitempty"`
	// Aliases are the names by which entries match the table or its columns. Without any, the table is
	// not stored.
	Aliases []alias         `json:"aliases"`
	Columns []columnHistory `json:"columns"` // by number, from 1
}

// alias is a name that a table, one of its ancestors or its predecessor has had.
type alias struct {
	Name      catalog.Name `json:"name"`
	SchemaOID uint32       `json:"schemaOID"`
	Since     uint64       `json:"since"`
	// ColumnsOnly is set if the name hides columns, but does not exclude the table.
	ColumnsOnly bool `json:"columnsOnly,omitempty"`
}

// columnHistory is the history of one column number.
type columnHistory struct {
	Name   string   `json:"name,omitempty"` // the last one; empty if no survey has seen the column
	Former []string `json:"former,omitempty"`
	Since  uint64   `json:"since"`
	Gone   uint64   `json:"gone,omitempty"`
	// Omissible reports that the publication may have left the column out.
	Omissible bool `json:"omissible,omitempty"`
	// Replaces is the qualified name of a hidden column that vanished when this one appeared, or
	// from which this one was generated.
	Replaces string `json:"replaces,omitempty"`
}

func (c *columnHistory) names() []string {
	if c.Name == "" {
		return c.Former
	}
	return append([]string{c.Name}, c.Former...)
}

func (c *columnHistory) knownAs(name string) bool {
	return c.Name == name || slices.Contains(c.Former, name)
}

func (c *columnHistory) remember(names ...string) {
	for _, name := range names {
		if name != "" && !c.knownAs(name) {
			c.Former = append(c.Former, name)
		}
	}
}

// column returns the column that has a name now, or nil.
func (t *tableHistory) column(name string) *columnHistory {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Name == name && c.Gone == 0 {
			return c
		}
	}
	return nil
}

func (t *tableHistory) remember(a alias) {
	known := slices.ContainsFunc(t.Aliases, func(old alias) bool {
		return old.Name == a.Name && (a.ColumnsOnly || !old.ColumnsOnly)
	})
	if !known {
		t.Aliases = append(t.Aliases, a)
	}
}

// qualify returns the names of columns under each alias.
func (t *tableHistory) qualify(columns ...string) (names []string) {
	for _, a := range t.Aliases {
		for _, name := range columns {
			names = append(names, a.Name.String()+"."+name)
		}
	}
	return names
}

// names returns all names of a level by which an entry can match the table.
func (t *tableHistory) names(level hidingLevel) (names []string) {
	if level == levelColumns {
		for _, c := range t.Columns {
			names = append(names, t.qualify(c.names()...)...)
		}
		return names
	}
	for _, a := range t.Aliases {
		switch {
		case a.ColumnsOnly:
		case level == levelSchemas:
			names = append(names, a.Name.Schema)
		default:
			names = append(names, a.Name.String())
		}
	}
	return names
}

// advance returns the history with the result of a survey added. After a restore of the database,
// that can have fewer columns and a lower LSN.
func (t *tableHistory) advance(now *catalog.Table, lsn uint64) *tableHistory {
	next := &tableHistory{Name: now.Name, Partitioned: now.Partitioned}
	for _, a := range t.Aliases {
		a.Since = min(a.Since, lsn)
		next.remember(a)
	}
	next.remember(alias{Name: now.Name, SchemaOID: now.SchemaOID, Since: lsn})
	names := make([]string, now.LastColumn)
	for name, number := range now.Columns {
		names[number-1] = name
	}
	for i, name := range names {
		c := columnHistory{Since: lsn}
		if i < len(t.Columns) {
			c = t.Columns[i]
		}
		if name != "" {
			former := c.Name
			c.Name = name
			c.Gone = 0
			c.remember(former)
		} else if c.Gone == 0 {
			c.Gone = lsn
		}
		c.Omissible = c.Omissible || now.Restricted || slices.Contains(now.GeneratedColumns, i+1)
		next.Columns = append(next.Columns, c)
	}
	for _, c := range next.Columns {
		if c.Gone != 0 {
			next.inheritColumn(c)
		}
	}
	return next
}

// inherit applies whatever hides another table's data to t as well.
func (t *tableHistory) inherit(other *tableHistory, columnsOnly bool) {
	for _, a := range other.Aliases {
		a.ColumnsOnly = a.ColumnsOnly || columnsOnly
		t.remember(a)
	}
	for _, c := range other.Columns {
		t.inheritColumn(c)
	}
}

// inheritColumn adds a column's history to the column of t that has its name.
func (t *tableHistory) inheritColumn(other columnHistory) {
	if other.Former == nil && other.Replaces == "" {
		return
	}
	if c := t.column(other.Name); c != nil {
		c.remember(other.Former...)
		if c.Replaces == "" {
			c.Replaces = other.Replaces
		}
	}
}
