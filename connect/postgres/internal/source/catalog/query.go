package catalog

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// Query returns the rows of a query as structs whose fields are named like its columns.
func Query[T any](ctx context.Context, conn *pgconn.PgConn, sql string, args ...any) ([]T, error) {
	values := make([][]byte, len(args))
	for i, arg := range args {
		values[i] = fmt.Append([]byte{}, arg)
	}
	result := conn.ExecParams(ctx, "SELECT to_json(q) FROM ("+sql+") q", values, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	rows := make([]T, len(result.Rows))
	for i, row := range result.Rows {
		if err := json.Unmarshal(row[0], &rows[i]); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// first returns the first row, or the zero value if there is none.
func first[T any](rows []T, err error) (row T, _ error) {
	if len(rows) > 0 {
		row = rows[0]
	}
	return row, err
}
