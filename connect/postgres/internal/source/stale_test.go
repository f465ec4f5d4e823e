package source

import (
	"regexp"
	"strings"
	"testing"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/dev/testkit/suite"
)

const (
	publishItems = "CREATE PUBLICATION dbz_publication FOR TABLE items;"
	missDeletes  = `ALTER PUBLICATION dbz_publication DROP TABLE items; DELETE FROM items WHERE id > 1;
		ALTER PUBLICATION dbz_publication ADD TABLE items`
)

const mayHaveDeletedRows = "its copies may have deleted rows"

// expectStale checks that the stop of items survives a restart, and that its remedy ends it.
func (h *harness) expectStale() {
	h.Helper()
	h.contains(h.faults(), mayHaveDeletedRows)
	h.open()
	h.contains(h.faults(), "`odradek connect snapshot test public.items`")
	h.source.serve(connectapi.SnapshotRequest{Type: signalExecute, Tables: []string{"public.items"}})
	h.equal(h.faults(), "")
	h.expect(threeReads[0])
	h.open()
	h.equal(h.faults(), "")
}

func TestMissedDeletesFailTheTable(t *testing.T) {
	for _, skipped := range []string{"none", "t"} {
		h := started(t, threeItems+publishItems, "skipped.operations="+skipped)
		h.sql(missDeletes)
		h.survey()
		h.expect(threeReads[0])
		h.expectStale()
	}
}

func TestMissedDeletesAreHarmlessIfAllAreSkipped(t *testing.T) {
	h := started(t, threeItems+publishItems, "skipped.operations=d")
	h.sql(missDeletes)
	h.survey()
	h.expect(threeReads[0])
	h.equal(h.faults(), "")
}

func TestReplacementRepairsAFailedTable(t *testing.T) {
	h := started(t, threeItems+publishItems)
	h.sql(missDeletes)
	h.survey()
	h.expect(threeReads[0])
	h.sql("DROP TABLE items;" + threeItems + "ALTER PUBLICATION dbz_publication ADD TABLE items")
	h.survey()
	h.expect(append([]string{"items t null"}, threeReads...)...)
	h.equal(h.faults(), "")
}

func TestRepeatedSetTableMissesNothing(t *testing.T) {
	h := started(t, threeItems+publishItems)
	h.sql("ALTER PUBLICATION dbz_publication SET TABLE items")
	h.survey()
	h.expectQuiet()
	h.equal(h.faults(), "")
}

func TestReplacedTableDoesNotEmptyARoutedTopic(t *testing.T) {
	h := started(t, threeItems+publishItems)
	h.source.task.Reroutes = true
	h.sql("DROP TABLE items;" + threeItems + "ALTER PUBLICATION dbz_publication ADD TABLE items")
	h.survey()
	h.expect(threeReads...)
	h.equal(strings.Count(h.log.String(), "data was lost"), 1)
}

func TestResetMissesNoDeleteThatTheSlotHas(t *testing.T) {
	h := started(t, threeItems)
	h.close()
	h.sql("DELETE FROM items WHERE id > 1")
	h.offsets = nil
	h.open()
	h.expect("items d {id:2}", "items d {id:3}", threeReads[0])
	h.equal(h.faults(), "")
}

func TestTableThatIsIncludedAgainFails(t *testing.T) {
	h := started(t, threeItems+createParts)
	h.open("table.exclude.list=public.items")
	h.sql("DELETE FROM items WHERE id > 1")
	h.expectQuiet()
	h.equal(h.faults(), "")
	delete(h.settings, "table.exclude.list")
	h.open()
	h.expect(threeReads[0])
	h.expectStale()
}

func TestNamedTableOutsideThePublicationFails(t *testing.T) {
	h := started(t, threeItems+createParts+";CREATE PUBLICATION dbz_publication FOR TABLE parts")
	h.equal(h.faults(), "")
	h.open("table.include.list=public.parts,public.items")
	h.contains(h.faults(), "table public.items is not in the publication")
	h.sql(regexp.MustCompile(`ALTER[^,]*`).FindString(h.faults()))
	h.survey()
	h.expect(threeReads...)
	h.equal(h.faults(), "")
}

func TestDroppedPartitionIsALossForItsRoot(t *testing.T) {
	h := started(t, createParts, "publish.via.partition.root=true")
	h.sql("DROP TABLE one")
	h.survey()
	h.expect()
	h.contains(h.log, "a partition was dropped or detached")
}

func TestDefaultOfANewTableIsAnnounced(t *testing.T) {
	h := started(t, createItems)
	h.close()
	h.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
	h.sql("ALTER TABLE t ADD n int DEFAULT 7")
	h.open()
	h.expectQuiet("t c {id:1}", "t c {id:2}", "t r {id:1,n:7}")
}

// A sink with several partitions orders a row and a truncate by their LSNs.
func TestChunkPrecedesATruncateThatTheStreamHasPassed(t *testing.T) {
	h := started(t, threeItems)
	h.snapshotAll()
	h.postponeSurvey()
	queue := h.source.queue
	items := queue[0]
	suite.NoError(h, h.source.readChunk(h.ctx, items))
	open := h.session()
	suite.NoError(h, open.Exec(h.ctx, "BEGIN; TRUNCATE items").Close())

	// Hold the chunk back until the stream has passed a later transaction.
	h.source.reading, h.source.queue = nil, nil
	h.drainStream(func(connect.Record) {})
	h.source.reading, h.source.queue = items, queue
	rows := h.next()
	h.equal(len(rows), 3)
	lsn := func(r connect.Record) int64 { return get(r.Value, "source", "lsn").Data.(int64) }
	read := lsn(rows[0])

	suite.NoError(h, open.Exec(h.ctx, "COMMIT").Close())
	var truncated int64
	h.drain(func(r connect.Record) { truncated = lsn(r) })
	if read > truncated {
		t.Errorf("the rows have the LSN %d, and the later truncate %d", read, truncated)
	}
}
