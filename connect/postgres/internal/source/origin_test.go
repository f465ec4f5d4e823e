package source

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func (h *harness) halts(err error, cause string) {
	h.Helper()
	h.contains(err, cause)
	if _, halted := errors.AsType[*connect.HaltError](err); !halted {
		h.Fatalf("the error would be retried: %v", err)
	}
}

// alterOffset replaces the server's offset with one that has only an LSN.
func (h *harness) alterOffset(lsn string) {
	n, err := strconv.ParseInt(lsn, 10, 64)
	suite.NoError(h, err)
	h.store([]connect.SourceOffset{{Partition: partition("db"), Offset: object{"lsn": n}}})
}

func (h *harness) copyServer(settings ...string) *testserver.PostgresServer {
	h.close()
	other, err := h.server.Copy(settings...)
	suite.NoError(h, err)
	h.Cleanup(func() { suite.NoError(h, other.Close()) })
	h.admin = h.session()
	return other
}

func (h *harness) switchTo(server *testserver.PostgresServer) {
	h.close()
	h.server = server
	h.admin = h.session()
	h.set(fmt.Sprint("database.port=", server.Port))
}

func (h *harness) await(query string) {
	h.Helper()
	suite.Await(h, hangTimeout, query, func() bool { return h.sql(query) == "t" })
}

func TestRestoredDiskIsDetectedHoweverLongItsWAL(t *testing.T) {
	h := newHarnessOn(t, testserver.Postgres(t), createItems, "table.include.list=public.items")
	h.open()
	h.expect()
	backup := h.copyServer()
	h.open() // after a mere crash
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
	h.switchTo(backup)
	h.halts(h.tryOpen(), "as after a restore")
	h.sql("INSERT INTO items VALUES (2)") // probably with the same LSN and transaction ID
	h.sql("CREATE TABLE filler AS SELECT generate_series(1, 50000)")
	err := h.tryOpen()
	h.halts(err, "other transactions than those sent")
	h.alterOffset(regexp.MustCompile(`"lsn": (\d+)`).FindStringSubmatch(err.Error())[1])
	h.open()
	h.expect("items c {id:2,v:null}")
}

func TestPromotionContinuesOnlyWithASynchronizedSlot(t *testing.T) {
	if started(t, createItems).source.latest.ServerVersion < failoverVersion {
		t.Skip("needs PostgreSQL 17")
	}
	const replayed = `SELECT replay_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication
		WHERE application_name = 'walreceiver'`
	primary := testserver.Postgres(t, "autovacuum=off")
	h := newHarnessOn(t, primary, createItems, "slot.failover=true", "heartbeat.interval.ms=1")
	h.sql("SELECT pg_create_physical_replication_slot('standby', true)")
	standby := h.copyServer("primary_conninfo="+primary.URL(h.name), "primary_slot_name=standby",
		"hot_standby_feedback=on")
	h.open()
	onStandby, err := pgconn.Connect(h.ctx, standby.URL(h.name))
	suite.NoError(h, err)
	defer onStandby.Close(h.ctx)
	for synced := false; !synced; {
		h.sql("SELECT pg_log_standby_snapshot()")
		h.next()
		h.await(replayed)
		results, err := onStandby.Exec(h.ctx, "SELECT pg_sync_replication_slots();"+
			"SELECT FROM pg_replication_slots WHERE synced AND NOT temporary").ReadAll()
		suite.NoError(h, err)
		synced = len(results[1].Rows) > 0
	}
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
	replicated := h.offsets
	h.sql("INSERT INTO items VALUES (2)")
	h.await(replayed)
	suite.NoError(h, onStandby.Exec(h.ctx, "SELECT pg_promote()").Close())
	h.sql("INSERT INTO items VALUES (3)")
	h.expect("items c {id:2,v:null}", "items c {id:3,v:null}")

	h.switchTo(standby)
	h.sql("SELECT pg_switch_wal(); INSERT INTO items VALUES (4)")
	h.halts(h.tryOpen(), "without all the WAL before the offset")
	h.offsets = replicated
	h.halts(h.tryOpen("slot.failover=false"), "timeline 1, now 2")
	h.open("slot.failover=true")
	h.expect("items c {id:2,v:null}", "items c {id:4,v:null}")
	h.switchTo(primary)
	h.halts(h.tryOpen(), "cannot resume")
}

func TestOffsetOfAnotherOriginHalts(t *testing.T) {
	h := started(t, createItems)
	offset := h.offsets[0].Offset
	for cause, other := range map[string]object{
		"another server": {"system_id": "1"}, "promoted": {"timeline": int64(2)},
		"another database": {"database_oid": int64(1)}, "slot other": {"slot": "other"},
		"replaced": {"publication_oid": int64(1)},
	} {
		for field, value := range other {
			offset[field], value = value, offset[field]
			h.halts(h.tryOpen(), cause)
			offset[field] = value
		}
	}
	h.open()
}

func TestChangeWithoutAPublicationHalts(t *testing.T) {
	h := started(t, createItems)
	h.source.nextSurvey = time.Now().Add(hangTimeout)
	h.sql("ALTER PUBLICATION dbz_publication RENAME TO away")
	h.sql("INSERT INTO items VALUES (1)")
	h.sql("ALTER PUBLICATION away RENAME TO dbz_publication")
	h.halts(h.pollUntilError(), "did not exist at the time of a change")
	h.open()
	h.halts(h.pollUntilError(), "did not exist at the time of a change")
	h.dropSlot()
	h.offsets = nil
	h.open()
	h.expect("items r {id:1,v:null}")
}

// pg_upgrade keeps the tables' OIDs and files, and the slot, but no other catalog rows.
func TestUpgradedCatalogLosesNothing(t *testing.T) {
	const publish = "CREATE PUBLICATION dbz_publication FOR TABLE items, parts"
	h := started(t, threeItems+createParts+";"+publish)
	h.close()
	h.awaitSlot("NOT active")
	h.sql(`DROP PUBLICATION dbz_publication; ALTER TABLE parts DETACH PARTITION one;
		ALTER TABLE parts ATTACH PARTITION one FOR VALUES IN (1);` + publish)
	h.sql("SELECT pg_switch_wal(); SELECT pg_replication_slot_advance('@', pg_current_wal_lsn())")
	h.offsets[0].Offset["system_id"] = "1"
	h.sql("DELETE FROM items WHERE id = 1")
	err := h.tryOpen()
	h.halts(err, "pg_upgrade")
	h.alterOffset(regexp.MustCompile(`"lsn": (\d+)`).FindStringSubmatch(err.Error())[1])
	h.open()
	h.expectQuiet("items d {id:1}")
}

func TestPublicationWithoutTruncatesHaltsOnlyANewConnector(t *testing.T) {
	h := newHarness(t, createItems+
		"CREATE PUBLICATION dbz_publication FOR TABLE items WITH (publish = 'insert, update, delete')")
	h.halts(h.tryOpen(), "does not publish truncate")
	h.equal(h.slotHas("true"), false)
	h.open("skipped.operations=t") // the default of release 0.6
	h.expectQuiet()
	delete(h.settings, "skipped.operations")
	h.open()
	h.sql("INSERT INTO items VALUES (1)")
	h.expect("items c {id:1,v:null}")
}

func TestNarrowedPublicationIsNoticedAndRepaired(t *testing.T) {
	h := started(t, createItems+"CREATE PUBLICATION dbz_publication FOR TABLE items")
	h.sql("ALTER PUBLICATION dbz_publication SET (publish = 'update'); INSERT INTO items VALUES (1)")
	h.halts(h.source.survey(h.ctx), "does not publish insert")
	err := h.tryOpen()
	h.halts(err, "does not publish insert")
	h.sql(regexp.MustCompile(`ALTER.*\)`).FindString(err.Error()))
	h.open()
	h.expect("items r {id:1,v:null}")

	h.sql("ALTER PUBLICATION dbz_publication DROP TABLE items; UPDATE items SET v = 'a'")
	h.survey()
	h.expect()
	h.open()
	h.sql(regexp.MustCompile(`ALTER[^,]*`).FindString(h.faults()))
	h.survey()
	h.expect(threeReads[0])
	h.expectStale()
}

func TestSlotFollowsItsOffsetsToAnotherDeployment(t *testing.T) {
	h := started(t, threeItems)
	h.release()
	offsets := h.offsets
	h.deployment, h.offsets = "second", nil
	h.halts(h.tryOpen("slot.drop.on.stop=true"), "belongs to a connector with another name")
	h.offsets = offsets // moved
	h.open("slot.drop.on.stop=false")
	h.expect()
	h.offsets = nil // reset
	h.open()
	h.expect(threeReads...)
	h.awaitSlot(fmt.Sprintf("confirmed_flush_lsn - '0/0' > %d", offsets[0].Offset["lsn"]))
	h.release()
	h.deployment, h.offsets = "first", offsets
	h.halts(h.tryOpen("snapshot.mode=when_needed"), "belongs to a connector with another name")
}

func TestSlotDroppedOnStop(t *testing.T) {
	h := started(t, threeItems, "slot.drop.on.stop=true")
	h.close()
	h.equal(h.slotHas("true"), false)
	h.open()
	h.expect(threeReads...)
}

func TestHeartbeatQuery(t *testing.T) {
	h := newHarness(t, createItems, "heartbeat.interval.ms=3600000",
		"heartbeat.action.query=INSERT INTO items VALUES (1)")
	h.open()
	h.expectNext("items c {id:1,v:null}")
	h.open()
	suite.Await(h, hangTimeout, "a fault", func() bool { return h.faults() != "" })
	h.contains(h.faults(), "duplicate key")
}
