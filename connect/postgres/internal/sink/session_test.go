package sink

import (
	"fmt"
	"testing"

	"odradek/jepsen/testserver"
)

func TestSessionPooling(t *testing.T) {
	d := newDatabase(t, simpleTable)
	port := testserver.PgBouncer(t, server, map[string]string{d.name: "pool_mode=session"})
	s := d.open(replicate + fmt.Sprintf("connection.url=postgres://u@127.0.0.1:%d/%s", port, d.name))
	s.write(flat(1, "{}"))
	d.expect("SELECT id FROM t", "[1]")
}
