package sink

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/connection"
)

// statement is an action on one row. Its parameters are the key and then the values.
type statement struct {
	action      action
	table       *table
	key, values []cell
}

// appendShape appends the statement's shape: its action, key length and column indexes. Statements
// on one table that have the same shape have the same SQL.
func (s statement) appendShape(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, byte(s.action)), uint64(len(s.key)))
	for _, cells := range [][]cell{s.key, s.values} {
		for i := range cells {
			dst = binary.AppendUvarint(dst, uint64(cells[i].column.index))
		}
	}
	return dst
}

// parameterTypes returns the OIDs of the parameters. It fails if two fields have the same column.
func (s statement) parameterTypes() (oids []uint32, err error) {
	fields := map[*column]string{}
	for _, v := range slices.Concat(s.key, s.values) {
		if other, taken := fields[v.column]; taken {
			return nil, badRecord("the fields %q and %q match the same column of %s; "+
				"set quote.identifiers=true", other, v.name, s.table.name)
		}
		fields[v.column], oids = v.name, append(oids, v.column.oid)
	}
	return oids, nil
}

func (s statement) sql() string {
	var names, parameters, conditions, assignments []string
	for i, v := range slices.Concat(s.key, s.values) {
		name, parameter := connection.Quote(v.column.name), fmt.Sprint("$", i+1)
		names, parameters = append(names, name), append(parameters, parameter)
		if i < len(s.key) {
			conditions = append(conditions, name+" = "+parameter)
		} else if !v.column.alwaysIdentity {
			assignments = append(assignments, name+" = "+parameter)
		}
	}
	list := func(items []string) string { return strings.Join(items, ", ") }
	name, where := s.table.name.String(), " WHERE "+strings.Join(conditions, " AND ")
	insert := "INSERT INTO " + name + " (" + list(names) + ") OVERRIDING SYSTEM VALUE SELECT " +
		list(parameters)
	if len(names) == 0 {
		insert = "INSERT INTO " + name + " DEFAULT VALUES"
	}
	update, onConflict := "SELECT FROM "+name+where, "NOTHING"
	if len(assignments) > 0 {
		update = "UPDATE " + name + " SET " + list(assignments) + where + " RETURNING 1"
		onConflict = "UPDATE SET " + list(assignments)
	}
	switch s.action {
	case insertRow:
		return insert
	case upsertRow:
		return insert + " ON CONFLICT (" + list(names[:len(s.key)]) + ") DO " + onConflict
	case updateRow:
		return update
	// avoid ON CONFLICT, which checks NOT NULL on omitted columns even for an existing row
	case patchRow:
		return "WITH found AS (" + update + ") " + insert + " WHERE NOT EXISTS (TABLE found)"
	case deleteRow:
		return "DELETE FROM " + name + where
	case truncateTable:
		return "TRUNCATE " + name
	default:
		return s.keyChangeSQL(where)
	}
}
