package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
)

// scan is the snapshot query of one table. It reads the rows and columns that the publication
// sends.
type scan struct {
	table *event.Table
	query string
}

// planScans validates the captured tables and returns their scans. With probe, it checks that each
// table is readable, which in a transaction also locks it against rewrites.
func (s *source) planScans(ctx context.Context, probe bool) ([]scan, error) {
	tables, err := catalog.ReadTables(ctx, s.conn, s.publication)
	if err != nil {
		return nil, fmt.Errorf("list the tables: %w", err)
	}
	var scans []scan
	topics := map[string]catalog.Name{}
	for _, t := range tables {
		if !t.Published || !s.captures(t.Name, t.Root) {
			continue
		}
		planned, err := s.planScan(ctx, t)
		if err == nil && probe {
			err = advise(s.exec(ctx, planned.query+" LIMIT 0"), insufficientPrivilege, fmt.Sprintf(
				"run GRANT SELECT ON %s TO %s; the role also needs USAGE on the schema, and "+
					"BYPASSRLS with row-level security", t.SQL(), connection.Quote(s.connection.User)))
		}
		if err != nil {
			return nil, fmt.Errorf("capture table %s: %w", t.Name, err)
		}
		if other, taken := topics[planned.table.Topic]; taken {
			return nil, fmt.Errorf("tables %s and %s would share topic %s; capture one of them "+
				"with another connector", other.SQL(), t.SQL(), planned.table.Topic)
		}
		scans, topics[planned.table.Topic] = append(scans, planned), t.Name
	}
	return scans, nil
}

func (s *source) planScan(ctx context.Context, t catalog.Table) (scan, error) {
	all, err := catalog.ReadColumns(ctx, s.conn, t.OID)
	if err != nil {
		return scan{}, err
	}
	var columns []catalog.Column
	for _, c := range all {
		if !c.Generated && (t.ColumnNames == nil || slices.Contains(t.ColumnNames, c.Name)) {
			columns = append(columns, c)
		} else if slices.ContainsFunc(defaultKey(all), func(i int) bool { return all[i] == c }) {
			return scan{}, fmt.Errorf("key column %q is generated or not published; "+
				"use another index as the replica identity, or exclude the table", c.Name)
		}
	}
	table, err := s.describe(ctx, t.Name, t.Root, columns)
	if err != nil {
		return scan{}, err
	}
	selected := make([]string, len(columns))
	for i, c := range table.Columns {
		if selected[i] = "NULL"; c.Decode != nil {
			selected[i] = connection.Quote(c.Name)
		}
	}
	return scan{table, fmt.Sprintf("SELECT %s FROM %s WHERE %s",
		strings.Join(selected, ", "), t.Target(), cmp.Or(t.RowFilter, "true"))}, nil
}
