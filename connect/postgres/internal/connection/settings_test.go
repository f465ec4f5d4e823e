package connection

import (
	"errors"
	"fmt"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func TestPgBouncer(t *testing.T) {
	server := testserver.Postgres(t)
	port := testserver.PgBouncer(t, server, map[string]string{
		"session":     "dbname=postgres pool_mode=session",
		"single":      "dbname=postgres pool_mode=session pool_size=1",
		"transaction": "dbname=postgres pool_mode=transaction",
	})
	o := Options{Host: "127.0.0.1", Port: port, User: server.User, Password: server.Password,
		Parameters: map[string]string{"tcp_keepalives_idle": "20", "search_path": `"it's", public`}}
	for _, o.Database = range []string{"session", "single"} {
		conn, err := Open(t.Context(), o, connect.Access{})
		suite.NoError(t, err)
		results, err := conn.Exec(t.Context(), `SELECT current_setting('search_path'),
			current_setting('extra_float_digits'), current_setting('TimeZone')`).ReadAll()
		suite.NoError(t, err, Close(conn))
		if got := fmt.Sprintf("%s", results[0].Rows[0]); got != `["it's", public 3 UTC]` {
			t.Errorf("%s: got %s", o.Database, got)
		}
	}
	o.Database = "transaction"
	if _, err := Open(t.Context(), o, connect.Access{}); !errors.Is(err, errTransactionPooling) {
		t.Errorf("got %v", err)
	}
}
