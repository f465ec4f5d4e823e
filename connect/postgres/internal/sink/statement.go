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

// appendShape appends the statement's shape: its action, key length and column numbers. Statements
// on one table that have the same shape have the same SQL.
func (s statement) appendShape(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, byte(s.action)), uint64(len(s.key)))
	for _, cells := range [][]cell{s.key, s.values} {
		for i := range cells {
			dst = binary.AppendUvarint(dst, uint64(cells[i].column.number))
		}
	}
	return dst
}

// parameterTypes returns the OIDs of the parameters. It fails if two fields have the same column.
func (s statement) parameterTypes() (oids []uint32, err error) {
	fields := map[*column]string{}
	for _, v := range slices.Concat(s.key, s.values) {
		if other, taken := fields[v.column]; taken {
			return nil, fmt.Errorf("the fields %q and %q match the same column of %s; "+
				"set quote.identifiers=true", other, v.name, s.table.name)
		}
		fields[v.column], oids = v.name, append(oids, v.column.oid)
	}
	return oids, nil
}

func (s statement) sql() string {
	var keys, names, parameters, conditions, assignments, differences []string
	for i, v := range slices.Concat(s.key, s.values) {
		name, parameter := connection.Quote(v.column.name), fmt.Sprint("$", i+1)
		if !v.column.generated {
			names, parameters = append(names, name), append(parameters, parameter)
		}
		if i < len(s.key) {
			keys, conditions = append(keys, name), append(conditions, name+" = "+parameter)
		} else if s.action == checkCascade {
			differences = append(differences, name+" IS DISTINCT FROM "+parameter)
		} else if !v.column.alwaysIdentity {
			assignments = append(assignments, name+" = "+parameter)
		} else {
			differences = append(differences, name+" <> "+parameter)
		}
	}
	name, where := s.table.name, " WHERE "+strings.Join(conditions, " AND ")
	insert := insertSQL(name, names, parameters)
	if key, _ := s.table.keyOn(s.key); key.deferrable && s.action == upsertRow {
		s.action = patchRow // ON CONFLICT does not support deferrable keys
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
		return insert + " ON CONFLICT (" + list(keys) + ") DO " + onConflict
	case updateRow, amendRow:
		return update
	// avoid ON CONFLICT, which checks NOT NULL on omitted columns even for an existing row
	case patchRow:
		return "WITH found AS (" + update + ") " + insert + " WHERE NOT EXISTS (TABLE found)"
	case deleteRow:
		return "DELETE FROM " + name + where
	case checkIdentity, checkCascade:
		return "SELECT FROM " + name + where + " AND (" + strings.Join(differences, " OR ") + ")"
	default:
		return s.keyChangeSQL(where)
	}
}

func insertSQL(table string, names, values []string) string {
	if len(names) > 0 {
		table += " (" + list(names) + ") OVERRIDING SYSTEM VALUE"
	}
	return "INSERT INTO " + table + " SELECT " + list(values)
}

func columnList(cells []cell) string {
	var names []string
	for _, v := range cells {
		names = append(names, connection.Quote(v.column.name))
	}
	return list(names)
}

func list(items []string) string { return strings.Join(items, ", ") }
