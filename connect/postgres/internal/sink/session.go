package sink

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
)

// ddlLock serializes DDL between tasks, because IF NOT EXISTS is not safe under concurrency. The
// number is "odradek" in ASCII.
const ddlLock = "SELECT pg_advisory_xact_lock(x'6f64726164656b'::bigint); "

// session is a connection and its current schema.
type session struct {
	conn   *pgconn.PgConn
	schema string
}

// openSession connects and creates the sink's own tables if they are missing.
func openSession(ctx context.Context, o *options, access connect.Access) (*session, error) {
	conn, err := connection.Open(ctx, o.connection, access)
	if err != nil {
		return nil, err
	}
	s := &session{conn: conn}
	if err := s.setUp(ctx); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *session) setUp(ctx context.Context) error {
	rows, err := s.query(ctx, "SELECT current_schema(), to_regclass($1), to_regclass($2)",
		offsetsTable, keyChangesTable)
	if err != nil {
		return err
	}
	if s.schema = string(rows[0][0]); s.schema == "" {
		return errors.New("the user has no usable schema; create one, grant USAGE on it, " +
			"or correct currentSchema in connection.url")
	}
	for i, create := range []string{createOffsets, createKeyChanges} {
		if rows[0][i+1] != nil {
			continue // even CREATE IF NOT EXISTS would require the CREATE privilege
		}
		if err := s.exec(ctx, ddlLock+create); err != nil {
			return fmt.Errorf("%w; grant CREATE on the schema %q, or run: %s", err, s.schema, create)
		}
	}
	return nil
}

// exec runs statements that have no parameters.
func (s *session) exec(ctx context.Context, sql string) error {
	return s.conn.Exec(ctx, sql).Close()
}

func (s *session) query(ctx context.Context, sql string, arguments ...any) ([][][]byte, error) {
	result := s.conn.ExecParams(ctx, sql, texts(arguments...), nil, nil, nil).Read()
	return result.Rows, result.Err
}

func texts(arguments ...any) [][]byte {
	parameters := make([][]byte, len(arguments))
	for i, argument := range arguments {
		parameters[i] = fmt.Append([]byte{}, argument)
	}
	return parameters
}

func (s *session) close() error { return connection.Close(s.conn) }
