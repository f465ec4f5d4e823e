package catalog

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// tablesQuery reads only catalog tables. It avoids pg_publication_tables and functions that lock a
// user's table, so that a migration cannot block it.
//
// The row of the system column ctid records the command that created a table. RENAME replaces the
// table's row in pg_type, and ATTACH PARTITION the rows of all its other columns.
const tablesQuery = `
	SELECT nspname AS schema, c.relname AS table, c.oid::int8, inhparent::int8 AS parentOID,
		n.oid::int8 AS schemaOID, c.relnatts AS lastColumn,
		ARRAY(SELECT inhparent::int8 FROM pg_inherits WHERE inhrelid = c.oid ORDER BY 1) AS inherits,
		c.relkind = 'p' AS partitioned, c.relpersistence = 'u' AS unlogged,
		c.relkind = 'r' AND c.relreplident = 'f' OR i.indexrelid IS NOT NULL AS hasIdentity,
		c.relreplident AS identity,
		(SELECT relname FROM pg_class WHERE oid = i.indexrelid) AS identityIndex,
		(SELECT json_build_object('numbers', conkey, 'deferrable', condeferrable,
				'xid', k.xmin::text::int8, 'names', ARRAY(SELECT attname FROM pg_attribute
					WHERE attrelid = c.oid AND attnum = ANY (conkey) ORDER BY array_position(conkey, attnum)))
			FROM pg_constraint k WHERE conrelid = c.oid AND contype = 'p') AS key,
		(SELECT json_object_agg(adnum, ARRAY(
				SELECT m[1]::int FROM regexp_matches(adbin::text, ':varattno ([0-9]+)', 'g') m))
			FROM pg_attrdef WHERE a.generatedColumns IS NOT NULL AND adrelid = c.oid
				AND adnum = ANY (a.generatedColumns)) AS inputs,
		c.relfilenode::int8 AS file, h.xmin::text::int8 AS attachment, a.*,
		c.relfilenode IN (0, c.oid) AND y.xmin = created.xmin AND y.cmin = created.cmin
			AND (a.untouched OR NOT c.relispartition) AS original,
		(SELECT json_object_agg(e.oid, enumlabel) FROM pg_enum e WHERE enumtypid = ANY (ARRAY(
			SELECT unnest(ARRAY[oid, typelem, typbasetype]) FROM pg_type WHERE oid = ANY (a.userTypes)
		)) AND a.userTypes IS NOT NULL) AS labels,
		puballtables OR r.xmin = created.xmin AS publishedAtCreation,
		r.oid IS NOT NULL AS listed, pubviaroot AS viaRoot,
		coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL AS restricted,
		array_remove(ARRAY[r.oid, CASE WHEN puballtables THEN p.oid END, %s], NULL)::int8[] AS membership
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		JOIN pg_type y ON y.oid = c.reltype
		JOIN pg_attribute created ON created.attrelid = c.oid AND created.attnum = -1
		LEFT JOIN pg_inherits h ON inhrelid = c.oid AND c.relispartition
		LEFT JOIN pg_index i ON indrelid = c.oid AND indisvalid AND indimmediate AND CASE
			WHEN c.relkind = 'p' OR c.relreplident = 'd' THEN indisprimary
			WHEN c.relreplident = 'i' THEN indisreplident END
		LEFT JOIN pg_publication p ON pubname = $1
		LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid,
		LATERAL (SELECT sum(a.xmin::text::int8) AS definition,
				json_object_agg(attname, attnum) AS columns,
				array_agg(atttypid) FILTER (WHERE atttypid >= 16384) AS userTypes,
				array_agg(attnum) FILTER (WHERE attgenerated <> '') AS generatedColumns,
				bool_or(attgenerated = 's') AS hasStored,
				max(attnum) FILTER (WHERE atthasmissing) AS defaulted,
				max(attgenerated::text) FILTER (WHERE c.relreplident = 'f'
					OR attnum = ANY ((indkey::int2[])[:indnkeyatts - 1])) AS identityGenerated,
				bool_or(a.xmin = created.xmin AND a.cmin = created.cmin) AS untouched
			FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) a
	WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND c.oid >= 16384
	ORDER BY 1, 2`

// Survey is the state of a database's tables and of one publication.
type Survey struct {
	Publication
	Tables []*Table // sorted by name
	LSN    uint64   // after every transaction whose effects the survey shows
}

// ReadSurvey reads all tables, and their relation to the named publication.
func ReadSurvey(ctx context.Context, conn *pgconn.PgConn, publication string) (Survey, error) {
	for {
		before, err := readPublication(ctx, conn, publication)
		if err != nil {
			return Survey{}, fmt.Errorf("read publication %q: %w", publication, err)
		}
		bySchema := "(SELECT oid FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = n.oid)"
		if before.ServerVersion < 15_00_00 {
			bySchema = "NULL"
		}
		rows, err := Query[tableRow](ctx, conn, fmt.Sprintf(tablesQuery, bySchema), publication)
		if err != nil {
			return Survey{}, fmt.Errorf("list the tables: %w", err)
		}
		after, err := readPublication(ctx, conn, publication)
		if err != nil {
			return Survey{}, err
		}
		if after.XID == before.XID {
			lsn, err := ReadWALEnd(ctx, conn)
			return Survey{after, link(rows), lsn}, err
		}
	}
}

// ReadUncapturable returns the names that a survey omits: views, foreign tables, system tables and,
// with an empty Table, schemas.
func ReadUncapturable(ctx context.Context, conn *pgconn.PgConn) ([]Name, error) {
	return Query[Name](ctx, conn, `
		SELECT nspname AS schema, relname AS table FROM pg_class c
			JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relkind IN ('v', 'm', 'f') OR relkind = 'r' AND c.oid < 16384
		UNION ALL SELECT nspname, '' FROM pg_namespace`)
}

type tableRow struct {
	Table
	ParentOID uint32
	ViaRoot   bool
}

// link builds the partition trees, and passes on what a partition inherits.
func link(rows []tableRow) []*Table {
	tables, index := make([]*Table, len(rows)), map[uint32]int{}
	for i, row := range rows {
		tables[i], index[row.OID] = &row.Table, i
	}
	for i, t := range tables {
		if parent, found := index[rows[i].ParentOID]; found {
			t.Parent = tables[parent]
		}
	}
	for _, t := range tables {
		for a := t; a != nil; a = a.Parent {
			if t.Root = a.Name; !t.Partitioned && !t.Unlogged {
				a.Leaves = append(a.Leaves, t)
			}
			if own := rows[index[a.OID]]; a != t {
				t.Membership = append(t.Membership, own.Membership...)
				t.Attachment += own.Attachment
				t.Original = t.Original && (own.Original || a.Parent == nil)
			}
		}
	}
	for i, t := range tables {
		if t.Published = t.Covered() && !t.Partitioned; rows[i].ViaRoot {
			t.Published = t.Covered() && !t.Parent.Covered()
		}
	}
	return tables
}
