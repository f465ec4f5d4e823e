package catalog

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
)

// Name is the qualified name of a table.
type Name struct{ Schema, Table string }

// String returns schema.table, the form that the connector's filters match.
func (n Name) String() string { return n.Schema + "." + n.Table }

// SQL returns the quoted name.
func (n Name) SQL() string { return connection.Quote(n.Schema, n.Table) }

// Table is a user's table or partition.
type Table struct {
	Name
	OID, SchemaOID        uint32
	Inherits              []uint32 // the OIDs of its parents, as a partition or by INHERITS
	Parent                *Table   // nil unless it is a partition
	Root                  Name     // the root of its partition tree, or its own name
	Partitioned, Unlogged bool
	// Leaves are the tables that store its rows: its partitions, or only itself.
	Leaves []*Table

	// HasIdentity reports that the table has a replica identity. A partitioned table needs a primary
	// key, because new partitions inherit no other replica identity.
	HasIdentity   bool
	Identity      string // as in pg_class.relreplident
	IdentityIndex string // the index of REPLICA IDENTITY USING INDEX
	// IdentityGenerated is Virtual if the replica identity has such a column, or else Stored if it
	// has such a column.
	IdentityGenerated string
	HasStored         bool // any column is Stored
	Key               Key
	Columns           map[string]int // the number of each column
	LastColumn        int            // the highest number, even of a dropped column
	Defaulted         int            // the highest number of a column with an Initial, or 0
	GeneratedColumns  []int
	Inputs            map[int][]int     // the columns from which each generated one is computed
	Labels            map[uint32]string // the values of the columns' enum types, by OID

	// Restricted reports that the publication has a row filter or a column list for the table.
	Restricted bool

	Storage
	// Original reports that the table has not been renamed, attached or rewritten since its creation.
	Original bool

	// Membership has the OIDs of the catalog rows that put the table in the publication. A table that
	// leaves and returns has different ones.
	Membership []uint32
	Listed     bool // the publication names the table
	Published  bool // changes are sent under this table's name
	// PublishedAtCreation reports that the transaction that created the table also published it.
	PublishedAtCreation bool
}

// Kinds of generated columns, as in pg_attribute.attgenerated.
const (
	Stored  = "s"
	Virtual = "v"
)

// Key is a primary key. The zero value means none.
type Key struct {
	Names      []string `json:"names,omitempty"`
	Numbers    []int    `json:"numbers,omitempty"`
	Deferrable bool     `json:"deferrable,omitempty"`
	XID        uint32   `json:"xid,omitempty"` // the transaction that defined it
}

// Storage has values that change when a table's rows can change without a trace in the stream.
type Storage struct {
	File       uint32 `json:"file"`
	Definition int64  `json:"definition"`           // changes with any column
	Attachment int64  `json:"attachment,omitempty"` // changes when it or an ancestor is attached
}

// Target returns the SQL for the table with its partitions, but without inheriting tables.
func (t *Table) Target() string {
	if t.Partitioned {
		return t.SQL()
	}
	return "ONLY " + t.SQL()
}

// LastDefaulted returns the highest Defaulted of the tables that store the table's rows.
func (t *Table) LastDefaulted() (number int) {
	for _, leaf := range t.Leaves {
		for name, n := range leaf.Columns {
			if n == leaf.Defaulted {
				number = max(number, t.Columns[name]) // a partition can number its columns differently
			}
		}
	}
	return number
}

// Covered reports whether the publication sends the table's changes, under any name.
func (t *Table) Covered() bool { return t != nil && len(t.Membership) > 0 && !t.Unlogged }

// Names lists the first few tables for a message.
func Names(tables []*Table) string {
	const namesMax = 10
	var list []string
	for _, t := range tables[:min(len(tables), namesMax)] {
		list = append(list, t.String())
	}
	if more := len(tables) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(list, ", ")
}

// Selection is the part of a table that a publication sends.
type Selection struct {
	Columns   []string
	RowFilter string // an SQL condition, or empty
}

// ReadSelection returns what a publication sends of one of its tables.
func ReadSelection(
	ctx context.Context, conn *pgconn.PgConn, p Publication, t *Table,
) (Selection, error) {
	listing := "SELECT pg_get_expr(prqual, prrelid), prattrs::int2[]"
	if p.ServerVersion < 15_00_00 || !t.Listed {
		listing = "SELECT NULL::text, NULL::int2[]"
	}
	selection, err := first(Query[Selection](ctx, conn, `
		SELECT rowFilter, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = $2 AND
			coalesce(attnum = ANY (numbers), attgenerated = '' OR attgenerated = 's' AND $3)) AS columns
		FROM (SELECT) one LEFT JOIN (`+listing+` FROM pg_publication_rel
			WHERE prpubid = $1 AND prrelid = $2) r(rowFilter, numbers) ON true`,
		p.OID, t.OID, p.Generated))
	if len(t.Membership) > 1 && !t.Parent.Covered() { // its schema is published, without a filter
		selection.RowFilter = ""
	}
	return selection, err
}

// Column is a column of a table.
type Column struct {
	Name      string
	Number    int // in the catalog; the stream has none
	Type      uint32
	Modifier  int32
	NotNull   bool
	Generated bool
	Default   string // an SQL expression, or empty
	Identity  bool   // part of the replica identity
	// PrimaryOrder and IndexOrder are the column's position, from 1, in the primary key and in the
	// index of REPLICA IDENTITY USING INDEX.
	PrimaryOrder, IndexOrder int
}

// ReadColumns returns a table's columns, or none if it has been dropped. It does not pass the table
// to pg_get_expr, which would wait for a lock.
func ReadColumns(ctx context.Context, conn *pgconn.PgConn, table uint32) ([]Column, error) {
	return Query[Column](ctx, conn, `
		SELECT attname AS name, attnum AS number, atttypid::int8 AS type, atttypmod AS modifier,
			attnotnull AS "notNull", attgenerated <> '' AS generated,
			CASE attgenerated WHEN '' THEN pg_get_expr(adbin, 0) END AS default, primaryOrder, indexOrder,
			CASE relreplident WHEN 'f' THEN true WHEN 'd' THEN primaryOrder > 0
				WHEN 'i' THEN indexOrder > 0 END AS identity
		FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
			LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum,
			LATERAL (SELECT min(n) FILTER (WHERE indisprimary) AS primaryOrder,
					min(n) FILTER (WHERE indisreplident) AS indexOrder
				FROM pg_index, unnest(indkey) WITH ORDINALITY k(member, n)
				WHERE indrelid = attrelid AND member = attnum AND n <= indnkeyatts) keys
		WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, table)
}

// Outline has the facts about a table that a Relation message lacks.
type Outline struct {
	Exists     bool
	Root       Name   // the zero value unless it is a partition
	KeyXID     uint32 // as in Key
	Definition int64  // as in Storage
}

// ReadOutline returns the current outline of a table.
func ReadOutline(ctx context.Context, conn *pgconn.PgConn, table uint32) (Outline, error) {
	return first(Query[Outline](ctx, conn, `
		SELECT true AS exists, (SELECT json_build_object('schema', nspname, 'table', relname)
				FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
				WHERE c.oid = pg_partition_root($1::oid)::oid AND c.oid <> $1) AS root,
			(SELECT sum(xmin::text::int8) FROM pg_attribute
				WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped) AS definition,
			(SELECT xmin::text::int8 FROM pg_constraint WHERE conrelid = $1 AND contype = 'p') AS keyXID
		FROM pg_class WHERE oid = $1`, table))
}

// Altered reports whether, since the transaction's snapshot, a table or a partition of it has got a
// new file, or a column has been renamed or dropped. The functions ignore the snapshot.
func Altered(ctx context.Context, conn *pgconn.PgConn, table uint32) (bool, error) {
	rows, err := Query[struct{}](ctx, conn, `
		SELECT FROM pg_class WHERE relfilenode <> pg_relation_filenode(oid)
			AND oid = ANY ($1::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree($1::oid)))
		UNION ALL SELECT FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND attname <>
			(pg_identify_object_as_address('pg_class'::regclass, $1, attnum)).object_names[3]`, table)
	return len(rows) > 0, err
}

// Written reports whether a table or a partition of it has ever had a row, even an uncommitted one.
// The statistics lag behind, and VACUUM can empty the file, so it checks both.
func Written(ctx context.Context, conn *pgconn.PgConn, table uint32) (bool, error) {
	rows, err := Query[struct{}](ctx, conn, `
		SELECT FROM unnest($1::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree($1::oid))) id
		WHERE pg_relation_size(id) > 0 OR pg_stat_get_tuples_inserted(id) > 0`, table)
	return len(rows) > 0, err
}

// ReadBounds returns the SQL condition for the rows of a partition.
func ReadBounds(ctx context.Context, conn *pgconn.PgConn, partition uint32) (string, error) {
	row, err := first(Query[struct{ Bounds string }](ctx, conn, `
		SELECT coalesce((SELECT coalesce(pg_get_partition_constraintdef(oid), 'true')
			FROM pg_class WHERE oid = $1 AND relispartition), 'false') AS bounds`, partition))
	return row.Bounds, err
}
