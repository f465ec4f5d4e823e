package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// Initial is the value that existing rows got when a column was added. The server keeps it until
// the table is rewritten.
type Initial struct {
	Name, Text string
	Number     int
	Type       uint32
}

// ReadInitials returns the initial values that the server has for a table's columns.
func ReadInitials(ctx context.Context, conn *pgconn.PgConn, table uint32) ([]Initial, error) {
	return Query[Initial](ctx, conn, `
		SELECT attname AS name, array_to_string(attmissingval, '') AS text, attnum AS number,
			atttypid::int8 AS type
		FROM pg_attribute WHERE attrelid = $1 AND atthasmissing AND NOT attisdropped`, table)
}
