package sink

import (
	"errors"
	"fmt"
	"testing"

	"odradek/connect/postgres/internal/connection"
	"odradek/internal/testing/testserver"
)

func TestSessionPooling(t *testing.T) {
	d := newDatabase(t, simpleTable)
	port := testserver.PgBouncer(t, server, map[string]string{d.name: "pool_mode=session"})
	s := d.open(replicate + fmt.Sprintf("connection.url=postgres://u@127.0.0.1:%d/%s", port, d.name))
	s.write(flat(1, "{}"))
	s.sink.writer.backend = "0" // as if a transaction pooler had escaped the check
	if err := s.try(flat(2, "{}")); !errors.Is(err, connection.ErrTransactionPooling) {
		t.Errorf("got %v", err)
	}
	d.expect("SELECT id FROM t", "[1]")
}
