package sink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/sink/sqlvalue"
)

// describeTable lists a table's columns, and unwraps domains and arrays down to a base type. For a
// money column it gives numeric as the parameter type, because the text format of money depends on
// the locale.
const describeTable = `WITH RECURSIVE c AS (
		SELECT attnum, atttypid AS type, atttypmod AS modifier, false AS is_array, 0 AS depth
		FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
	UNION ALL
		SELECT attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END,
			greatest(modifier, typtypmod), is_array OR typtype <> 'd', depth + 1
		FROM c JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR typinput = 'array_in'::regproc)
	SELECT DISTINCT ON (attnum) attname, typname, modifier, is_array,
		CASE atttypid WHEN 'money'::regtype THEN 'numeric'::regtype::oid ELSE atttypid END,
		attgenerated <> '', attidentity = 'a', attlen < 0
	FROM c JOIN pg_attribute USING (attnum) JOIN pg_type t ON t.oid = type
	WHERE attrelid = to_regclass($1) ORDER BY attnum, depth DESC`

type column struct {
	name  string
	index int
	oid   uint32
	sqlvalue.Type
	generated, alwaysIdentity, toastable bool
}

// table is a cached table definition. A missing table has no columns.
type table struct {
	name    tableName
	columns []*column
	byName  map[string]*column
	// statements maps a statement's shape (see appendShape) to its prepared name.
	statements map[string]string
}

// catalog finds, creates and extends tables. Its DDL is part of the current transaction.
type catalog struct {
	*session
	*options
	tables map[tableName]*table
	// locked reports whether the current transaction holds ddlLock.
	locked bool
}

// errNeedsDDLLock restarts a transaction so that it takes ddlLock before any table lock. In the
// other order, it would deadlock with a task that holds ddlLock and waits to alter that table.
var errNeedsDDLLock = errors.New("the transaction needs the DDL lock")

// bind returns the table of a change and sets the column of each cell. It returns nil for a delete
// or truncate on a table that is yet to be created.
func (c *catalog) bind(ctx context.Context, change *change) (*table, error) {
	t, err := c.find(ctx, change.table)
	if err != nil {
		return nil, err
	}
	exists := len(t.columns) > 0
	if !exists && !c.create {
		return nil, fmt.Errorf("the table %s does not exist; create it or set schema.evolution=basic",
			t.name)
	}
	if !exists && (change.action == deleteRow || change.action == truncateTable) {
		return nil, nil
	}
	missing := c.match(t, change)
	if !exists {
		if err := c.createTable(ctx, t, missing, len(change.key)); err != nil {
			return nil, err
		}
		missing = c.match(t, change) // another task may have created it first
	}
	if len(missing) > 0 && c.evolve && !slices.ContainsFunc(change.key, unbound) {
		if err := c.addColumns(ctx, t, missing); err != nil {
			return nil, err
		}
		missing = c.match(t, change)
	}
	if len(missing) > 0 {
		return nil, badRecord("the table %s has no column %.80q; add it or, unless it is part of the "+
			"key, set schema.evolution=basic or field.exclude.list", t.name, missing[0].name)
	}
	change.values = slices.DeleteFunc(change.values, func(v cell) bool {
		return unbound(v) || v.column.generated
	})
	return t, nil
}

func unbound(c cell) bool { return c.column == nil }

// match sets the column of each cell of a change, and returns the cells without a column, key cells
// first. A null without a schema is not returned, because its type is unknown; its column is added
// once a non-null value arrives.
func (c *catalog) match(t *table, change *change) (missing []cell) {
	for _, cells := range [][]cell{change.key, change.values} {
		for i := range cells {
			v := &cells[i]
			if c.lowerCase {
				v.column = t.byName[fold(v.name)]
			} else if v.column = t.byName[v.name]; v.column == nil && !c.keepCase {
				v.column = t.byName[fold(v.name)]
			}
			if v.column == nil && (v.Data != nil || v.Schema != nil) {
				missing = append(missing, *v)
			}
		}
	}
	return missing
}

func (c *catalog) find(ctx context.Context, name tableName) (*table, error) {
	if t := c.tables[name]; t != nil {
		return t, nil
	}
	exact := tableName{cmp.Or(name.schema, c.schema), name.table}
	if err := exact.check(); err != nil {
		return nil, err
	}
	candidates := []tableName{exact, {cmp.Or(fold(name.schema), c.schema), fold(name.table)}}
	if c.lowerCase {
		candidates = candidates[1:]
	} else if c.keepCase {
		candidates = candidates[:1]
	}
	for _, candidate := range candidates {
		t := &table{name: candidate}
		if err := c.describe(ctx, t); err != nil {
			return nil, err
		}
		if len(t.columns) > 0 {
			c.tables[name] = t
			return t, nil
		}
	}
	return &table{name: candidates[0]}, nil
}

func (c *catalog) describe(ctx context.Context, t *table) error {
	rows, err := c.query(ctx, describeTable, t.name)
	if err != nil {
		return fmt.Errorf("describe the table %s: %w", t.name, err)
	}
	*t = table{name: t.name, byName: map[string]*column{}, statements: map[string]string{}}
	for i, row := range rows {
		flag := func(i int) bool { return string(row[i]) == "t" }
		modifier, _ := strconv.Atoi(string(row[2]))         // cannot fail: the column is an int4
		oid, _ := strconv.ParseUint(string(row[4]), 10, 32) // cannot fail: the column is an oid
		column := &column{name: string(row[0]), index: i, oid: uint32(oid),
			Type:      sqlvalue.Type{Name: string(row[1]), Modifier: modifier, Array: flag(3)},
			generated: flag(5), alwaysIdentity: flag(6), toastable: flag(7)}
		t.columns, t.byName[column.name] = append(t.columns, column), column
	}
	return nil
}

// createTable creates a table with a column for each cell. The parameter keys is the number of
// leading cells that form the primary key. Other columns allow NULL.
func (c *catalog) createTable(ctx context.Context, t *table, cells []cell, keys int) error {
	if len(cells) == 0 {
		return badRecord("the record has no field from which to create the table %s", t.name)
	}
	var names, clauses []string
	for _, v := range cells {
		name, err := c.newColumnName(v)
		if err != nil {
			return err
		}
		names, clauses = append(names, name), append(clauses, name+" "+sqlvalue.TypeFor(v.Value).SQL())
	}
	if keys > 0 {
		clauses = append(clauses, "PRIMARY KEY ("+strings.Join(names[:keys], ", ")+")")
	}
	return c.define(ctx, t, "CREATE TABLE IF NOT EXISTS %s (%s)", clauses)
}

// addColumns adds a column for each cell. Existing rows get the field's default, as they did in the
// source's ALTER TABLE.
func (c *catalog) addColumns(ctx context.Context, t *table, cells []cell) error {
	var clauses []string
	for _, v := range cells {
		name, err := c.newColumnName(v)
		if err != nil {
			return err
		}
		columnType := sqlvalue.TypeFor(v.Value)
		clause := "ADD COLUMN IF NOT EXISTS " + name + " " + columnType.SQL()
		if v.Schema != nil && v.Schema.Default != nil {
			value := data.Value{Schema: v.Schema, Data: v.Schema.Default}
			text, err := c.encoder.Append(nil, value, columnType)
			if err != nil {
				return badRecord("the default of the field %q: %w", v.name, err)
			}
			quoted, err := c.query(ctx, "SELECT quote_literal($1::text)", string(text))
			if err != nil {
				return err
			}
			clause += " DEFAULT " + string(quoted[0][0]) // DDL takes no parameters
		}
		clauses = append(clauses, clause)
	}
	return c.define(ctx, t, "ALTER TABLE %s %s", clauses)
}

func (c *catalog) newColumnName(v cell) (string, error) {
	if c.lowerCase {
		v.name = fold(v.name)
	}
	return connection.Quote(v.name), checkIdentifier(v.name, "rename the field with ReplaceField")
}

func (c *catalog) define(ctx context.Context, t *table, format string, clauses []string) error {
	if !c.locked {
		return errNeedsDDLLock
	}
	ddl := fmt.Sprintf(format, t.name, strings.Join(clauses, ", "))
	if err := c.exec(ctx, ddl); err != nil {
		return fmt.Errorf("create or alter the table %s: %w", t.name, err)
	}
	return c.describe(ctx, t)
}
