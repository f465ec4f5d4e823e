package source

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/certs"
)

// TestServerRestarts has the cases that need a server of their own.
func TestServerRestarts(t *testing.T) {
	server := testserver.Postgres(t, "wal_level=replica", "wal_init_zero=off")
	h := newHarnessOn(t, server, createItems)
	h.contains(h.tryOpen(), "ALTER SYSTEM SET wal_level = logical")
	h.restart("wal_level=logical", "max_replication_slots=1",
		"synchronous_standby_names=*", "synchronous_commit=local")
	h.open()
	h.contains(h.log, "commits may wait for this connector")
	h.expect()
	h.contains(h.tryOpen("snapshot.mode=always"), "raise max_replication_slots")
	h.open("snapshot.mode=initial")
	h.checkCrashRepeatsNothing()
	h.checkLostWAL()
	h.checkTLS()
	h.checkShutdownIsNotBlocked()
}

func (h *harness) restart(settings ...string) {
	suite.NoError(h, h.server.Restart(settings...))
	h.admin = h.session()
}

// postponeSurvey leaves it to the stream to notice that the server has stopped.
func (h *harness) postponeSurvey() { h.source.nextSurvey = time.Now().Add(hangTimeout) }

func (h *harness) checkCrashRepeatsNothing() {
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
	h.awaitSlot(fmt.Sprintf("confirmed_flush_lsn = '%s'", h.source.position.lsn))
	h.sql("INSERT INTO items VALUES (2)")
	h.restart("max_slot_wal_keep_size=0") // the slot returns to its last saved position
	h.postponeSurvey()
	h.contains(h.pollUntilError(), "read replication slot")
	h.open()
	h.expect("items c {id:2,v:null}")
}

func (h *harness) checkLostWAL() {
	h.release()
	for !h.slotHas("wal_status = 'lost'") {
		h.sql("TRUNCATE items; SELECT pg_switch_wal(); CHECKPOINT")
	}
	h.contains(h.tryOpen(), "raise max_slot_wal_keep_size")
	h.dropSlot()
	h.offsets = nil
}

func (h *harness) checkTLS() {
	write := func(name, content string) string {
		path, err := h.server.WriteFile(name, []byte(content))
		suite.NoError(h, err)
		return path
	}
	authority, err := certs.NewAuthority("ca", time.Now().Add(time.Hour))
	suite.NoError(h, err)
	issued, err := authority.Issue("postgres", "127.0.0.1")
	suite.NoError(h, err)
	ca, pair := write("ca", authority.Certificate), write("pair", issued.Key+issued.Certificate)
	h.contains(h.tryOpen("database.sslmode=require"), "TLS")
	h.restart("ssl=on", "ssl_ca_file="+ca, "ssl_cert_file="+pair, "ssl_key_file="+pair,
		"max_slot_wal_keep_size=-1")
	h.contains(h.tryOpen("database.sslmode=verify-full"), "x509")
	h.open("database.sslrootcert="+ca, "database.sslcert="+pair, "database.sslkey="+pair)
	h.expect()
	h.next() // a read timeout must not break the TLS session
	h.sql("INSERT INTO items VALUES (3)")
	h.expect("items c {id:3,v:null}")
	h.equal(h.sql("SELECT count(*) >= 2 FROM pg_stat_ssl WHERE client_dn = '/CN=postgres'"), "t")
}

// A server that is shutting down waits until its clients have confirmed all WAL.
func (h *harness) checkShutdownIsNotBlocked() {
	h.open("heartbeat.interval.ms=3600000")
	h.expect()
	h.sql("CREATE TABLE unpublished ()")
	pid, err := strconv.Atoi(h.sql(`SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)`))
	suite.NoError(h, err)
	postmaster, err := os.FindProcess(pid)
	suite.NoError(h, err)
	h.postponeSurvey()
	suite.NoError(h, postmaster.Signal(os.Interrupt))
	for err == nil {
		var batch connect.Batch
		batch, err = h.source.Poll(h.ctx)
		suite.NoError(h, h.source.Committed(h.ctx, connect.Commit{Offsets: batch.Offsets}))
	}
	h.contains(err, "read replication slot")
}

func TestMissingPrivilegesNameTheirRemedy(t *testing.T) {
	h := newHarness(t, threeItems+"CREATE ROLE @ LOGIN PASSWORD 'secret'")
	h.set("database.user="+h.name, "database.password=secret")
	for _, start := range []string{"ALTER ROLE", "CREATE PUBLICATION", "GRANT SELECT"} {
		_, remedy, _ := strings.Cut(fmt.Sprint(h.tryOpen()), " run ")
		remedy, _, _ = strings.Cut(remedy, ";")
		h.contains(remedy, start)
		h.equal(h.slotHas("true"), false) // a failed start retains no WAL
		h.sql(remedy)
	}
	h.sql("ALTER TABLE items ENABLE ROW LEVEL SECURITY")
	h.contains(h.tryOpen(), "BYPASSRLS")
	h.sql("ALTER ROLE @ BYPASSRLS")
	h.open()
	h.expect(threeReads...)
}

func TestDatabaseDefaultsDoNotChangeValues(t *testing.T) {
	const insert = `INSERT INTO t VALUES ('2024-02-03 04:00Z', '1s', 'x', 0.123456789);`
	h := newHarness(t, `CREATE TABLE t (ts timestamptz(0), i interval, b bytea, f float8);
		ALTER TABLE t REPLICA IDENTITY FULL; ALTER DATABASE @ SET DateStyle = German;
		ALTER DATABASE @ SET TimeZone = 5; ALTER DATABASE @ SET IntervalStyle = postgres_verbose;
		ALTER DATABASE @ SET bytea_output = escape; ALTER DATABASE @ SET extra_float_digits = -12;
		ALTER DATABASE @ SET statement_timeout = '1h';`+insert)
	h.open()
	shown := h.source.conn.ExecParams(h.ctx, "SHOW statement_timeout", nil, nil, nil, nil).Read()
	suite.NoError(t, shown.Err)
	if timeout := string(shown.Rows[0][0]); timeout != "0" {
		t.Errorf("statement_timeout is %s", timeout)
	}
	h.sql(insert)
	const row = "{ts:2024-02-03T04:00:00Z,i:1000000,b:eA==,f:0.123456789}"
	h.expect("t r "+row, "t c "+row)
}
