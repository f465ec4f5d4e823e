package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
)

// Name is the qualified name of a table.
type Name struct{ Schema, Table string }

// String returns schema.table, the form that the connector's filters match.
func (n Name) String() string { return n.Schema + "." + n.Table }

// SQL returns the quoted name.
func (n Name) SQL() string { return connection.Quote(n.Schema, n.Table) }

// Table is a table that a publication can contain.
type Table struct {
	Name
	OID         uint32
	Root        Name // the root of its partition tree, or its own name
	Partitioned bool
	// HasIdentity reports that UPDATE and DELETE work while the table is published. A partitioned
	// table needs a primary key, because new partitions inherit no other replica identity.
	HasIdentity bool
	// Rewritten reports that the table's file is newer than the transaction's snapshot.
	Rewritten bool

	Listed      bool     // the publication names the table
	Published   bool     // changes are sent under this table's name
	ColumnNames []string // the published columns, or nil for all
	RowFilter   string   // an SQL condition, or empty
}

// Target returns the SQL for the table with its partitions, but without inheriting tables.
func (t Table) Target() string {
	if t.Partitioned {
		return t.SQL()
	}
	return "ONLY " + t.SQL()
}

// ReadTables returns all permanent user tables, sorted by name. The fields from Listed onward refer
// to the given publication.
func ReadTables(ctx context.Context, conn *pgconn.PgConn, publication string) ([]Table, error) {
	// Columns attnames and rowfilter are read through to_jsonb, because PostgreSQL 14 lacks them.
	return Query[Table](ctx, conn, `
		WITH published AS MATERIALIZED (SELECT * FROM pg_publication_tables WHERE pubname = $1)
		SELECT n.nspname AS schema, c.relname AS table, c.oid::int8, c.relkind = 'p' AS partitioned,
			json_build_object('schema', rn.nspname, 'table', r.relname) AS root,
			c.relkind = 'r' AND c.relreplident = 'f' OR EXISTS (
				SELECT FROM pg_index WHERE indrelid = c.oid AND indisvalid AND indimmediate AND CASE
					WHEN c.relkind = 'p' OR c.relreplident = 'd' THEN indisprimary
					WHEN c.relreplident = 'i' THEN indisreplident END) AS hasIdentity,
			c.relfilenode <> pg_relation_filenode(c.oid) AS rewritten,
			EXISTS (SELECT FROM pg_publication_rel JOIN pg_publication b ON b.oid = prpubid
				WHERE prrelid = c.oid AND b.pubname = $1) AS listed,
			p.pubname IS NOT NULL AS published,
			to_jsonb(p) -> 'attnames' AS columnNames, to_jsonb(p) -> 'rowfilter' AS rowFilter
		FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
			JOIN pg_class r ON r.oid = coalesce(pg_partition_root(c.oid)::oid, c.oid)
			JOIN pg_namespace rn ON rn.oid = r.relnamespace
			LEFT JOIN published p ON p.schemaname = n.nspname AND p.tablename = c.relname
		WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p' AND c.oid >= 16384
		ORDER BY 1, 2`, publication)
}

// ReadRoot returns the root of a partition, or the zero Name for any other table.
func ReadRoot(ctx context.Context, conn *pgconn.PgConn, table uint32) (Name, error) {
	return first(Query[Name](ctx, conn, `
		SELECT nspname AS schema, relname AS table
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE c.oid = pg_partition_root($1::oid) AND c.oid <> $1`, table))
}

// Column is a column of a table.
type Column struct {
	Name      string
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

// ReadColumns returns a table's columns, or none if it has been dropped.
func ReadColumns(ctx context.Context, conn *pgconn.PgConn, table uint32) ([]Column, error) {
	return Query[Column](ctx, conn, `
		SELECT attname AS name, atttypid::int8 AS type, atttypmod AS modifier,
			attnotnull AS "notNull", attgenerated <> '' AS generated,
			pg_get_expr(adbin, adrelid) AS default, primaryOrder, indexOrder,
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
