package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// ReadColumnNames returns the names of the columns of each table, by its OID.
func ReadColumnNames(ctx context.Context, conn *pgconn.PgConn) (map[uint32][]string, error) {
	rows, err := Query[struct {
		OID   uint32
		Names []string
	}](ctx, conn, `
		SELECT c.oid::int8, array_agg(attname) AS names
		FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
		WHERE relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped GROUP BY 1`)
	names := map[uint32][]string{}
	for _, row := range rows {
		names[row.OID] = row.Names
	}
	return names, err
}
