package source

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
)

// scanPlan describes how to read a table.
type scanPlan struct {
	OID     uint32
	Columns []catalog.Column // as in the table's changes
	// Query selects a value for each column, under the column's name.
	Query string
	// Order has the indexes of NOT NULL columns to sort by, and Key those that identify a row in a
	// change. They differ only for a surrogate key.
	Order, Key []int
}

// chunkQuery builds a statement with keys as parameters.
type chunkQuery struct {
	scanPlan
	names, types []string
	order        string // for jobProgress.Order
	parameters   [][]byte
}

// newChunkQuery also adds the schemas of the key's operators to the transaction's search path.
// Otherwise a type such as citext would be sorted by its own rules, but compared as text.
func newChunkQuery(ctx context.Context, conn *pgconn.PgConn, p scanPlan) (*chunkQuery, error) {
	q := &chunkQuery{scanPlan: p}
	for _, i := range p.Order {
		rows, err := catalog.Query[struct{ Type, Order string }](ctx, conn, `
			WITH RECURSIVE a AS (SELECT * FROM pg_attribute WHERE attrelid = $1 AND attname = $2),
				types(id) AS (SELECT atttypid FROM a
					UNION SELECT typbasetype FROM pg_type JOIN types ON oid = id)
			SELECT format_type(atttypid, atttypmod) AS type,
				concat_ws('/', attnum, atttypid, attcollation) AS order,
				set_config('search_path', concat_ws(',', current_setting('search_path'),
					(SELECT string_agg(DISTINCT opcnamespace::regnamespace::text, ',') FROM pg_opclass
					JOIN types ON opcintype = id WHERE opcdefault AND id >= 16384)), true)
			FROM a`, p.OID, p.Columns[i].Name)
		if err != nil {
			return nil, err
		} else if len(rows) == 0 {
			return nil, fmt.Errorf("column %q has been dropped", p.Columns[i].Name)
		}
		q.names = append(q.names, connection.Quote(p.Columns[i].Name))
		q.types, q.order = append(q.types, rows[0].Type), strings.TrimSpace(q.order+" "+rows[0].Order)
	}
	return q, nil
}

func (q *chunkQuery) compare(operator string, key []string) string {
	var values []string
	for i, value := range key[:min(len(key), len(q.types))] {
		q.parameters = append(q.parameters, append([]byte{}, value...))
		values = append(values, fmt.Sprintf("$%d::%s", len(q.parameters), q.types[i]))
	}
	return fmt.Sprintf("(%s) %s (%s)",
		strings.Join(q.names, ", "), operator, strings.Join(values, ", "))
}

// last returns the highest key, or nil if there are no rows.
func (q *chunkQuery) last(ctx context.Context, conn *pgconn.PgConn) (key []string, _ error) {
	sql := fmt.Sprintf("SELECT %s FROM (%s) q ORDER BY %s DESC LIMIT 1",
		strings.Join(q.names, ", "), q.Query, strings.Join(q.names, " DESC, "))
	result := conn.ExecParams(ctx, sql, nil, nil, nil, nil).Read()
	for _, row := range result.Rows {
		for _, value := range row {
			key = append(key, string(value))
		}
	}
	return key, result.Err
}

// next selects the rows that follow p.After. It includes ties, as a surrogate key can repeat.
func (q *chunkQuery) next(p *jobProgress, limit int) string {
	where := q.compare("<=", p.Last)
	if p.After != nil {
		where += " AND " + q.compare(">", p.After)
	}
	return fmt.Sprintf("SELECT * FROM (%s) q WHERE %s ORDER BY %s FETCH FIRST %d ROWS WITH TIES",
		q.Query, where, strings.Join(q.names, ", "), limit)
}

func (q *chunkQuery) lookUp(keys [][]string) string {
	var conditions []string
	for _, key := range keys {
		conditions = append(conditions, q.compare("=", key))
	}
	return fmt.Sprintf("SELECT * FROM (%s) q WHERE %s", q.Query, strings.Join(conditions, " OR "))
}
