package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// firstUserOID separates the built-in types, which never change, from the others.
const firstUserOID = 16384

// Kinds of types, as in pg_type.typtype.
const (
	Base       = "b"
	Enum       = "e"
	Range      = "r"
	Multirange = "m"
)

// Type is a data type with its domains resolved.
type Type struct {
	Name, Kind string
	Domain     string   // the outermost domain, or empty
	Modifier   int32    // such as a precision, or -1
	Labels     []string // the values, if the type is an enum
	Element    *Type    // the element type, if the type is an array
}

type typeRow struct {
	Type
	BaseOID, ElementOID uint32
}

// Types reads types and caches the built-in ones. The zero value is ready for use.
type Types struct{ builtIn map[uint32]typeRow }

// Read returns a type. A dropped type, which older changes may still use, is reported as text.
func (t *Types) Read(
	ctx context.Context, conn *pgconn.PgConn, oid uint32, modifier int32,
) (_ Type, err error) {
	row, cached := t.builtIn[oid]
	if !cached {
		row, err = first(Query[typeRow](ctx, conn, `
			SELECT typname AS name, typtype AS kind, typtypmod AS modifier,
				typbasetype::int8 AS baseOID,
				CASE WHEN typoutput = 'array_out'::regproc THEN typelem::int8 END AS elementOID,
				ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = $1 ORDER BY enumsortorder)
					AS labels
			FROM pg_type WHERE oid = $1`, oid))
		if err != nil {
			return Type{}, err
		}
		if t.builtIn == nil {
			t.builtIn = map[uint32]typeRow{}
		}
		if oid < firstUserOID {
			t.builtIn[oid] = row
		}
	}
	switch row.Modifier = max(row.Modifier, modifier); {
	case row.Name == "":
		return Type{Name: "text", Kind: Base}, nil
	case row.BaseOID != 0:
		base, err := t.Read(ctx, conn, row.BaseOID, row.Modifier)
		base.Domain = row.Name
		return base, err
	case row.ElementOID != 0:
		row.Element = new(Type)
		*row.Element, err = t.Read(ctx, conn, row.ElementOID, modifier)
	}
	return row.Type, err
}
