package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"odradek/jepsen/testserver"
)

func TestConnectSnapshotReachesARun(t *testing.T) {
	server := testserver.Postgres(t)
	if _, err := server.Query(t.Context(), "postgres",
		"CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)"); err != nil {
		t.Fatal(err)
	}
	// serve would take the variable for a setting. Setenv restores it afterwards.
	t.Setenv("ODRADEK_TEST_SERVERS", "")
	if err := os.Unsetenv("ODRADEK_TEST_SERVERS"); err != nil {
		t.Fatal(err)
	}
	b := startTestBroker(t)
	defer b.stop(t)
	p := startConnect(t, b, "run", appendText(t, t.TempDir(), "shop.properties", fmt.Sprintf(`name=shop
		connector.class=postgres-source
		database.hostname=127.0.0.1
		database.port=%d
		database.user=%s
		database.password=%s
		database.dbname=postgres
		topic.prefix=db
		snapshot.mode=no_data`, server.Port, server.User, server.Password)))
	defer stopConnect(t, p)
	p.awaitLog(t, "(replication started)")
	for _, c := range []struct{ args, want string }{
		{"shop public.t public.typo", "public.typo matches no captured table"},
		{"db public.t --wait --json", `"state":"IDLE","rows":3`},
	} {
		if got := b.runLine(t, "odradek connect snapshot "+c.args); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s", c.args, got)
		}
	}
	p.awaitLog(t, "(shop): 3 records")
}
