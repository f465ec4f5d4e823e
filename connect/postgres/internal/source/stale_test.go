package source

import (
	"regexp"
	"strings"
	"testing"
)

const (
	publishItems = "CREATE PUBLICATION dbz_publication FOR TABLE items;"
	missDeletes  = `ALTER PUBLICATION dbz_publication DROP TABLE items; DELETE FROM items WHERE id > 1;
		ALTER PUBLICATION dbz_publication ADD TABLE items`
)

func TestTruncateRemovesRowsWhoseDeletesWereMissed(t *testing.T) {
	const keyless = "ALTER TABLE items REPLICA IDENTITY FULL, DROP CONSTRAINT items_pkey;"
	for _, setup := range []string{"", keyless} {
		h := started(t, threeItems+setup+publishItems)
		h.sql(missDeletes)
		h.survey()
		h.expectQuiet("items t null", threeReads[0])
		h.open()
		h.expectQuiet()
	}
}

func TestNoTruncateWhereTheSnapshotCouldNotRestoreACopy(t *testing.T) {
	const overrides = "snapshot.select.statement.overrides"
	query := []string{overrides + "=public.items", overrides + ".public.items=TABLE items"}
	for name, c := range map[string]struct {
		settings []string
		losses   int
	}{
		"routed":            {nil, 1},
		"truncates skipped": {[]string{"skipped.operations=t"}, 1},
		"deletes skipped":   {[]string{"skipped.operations=d"}, 0},
		"query":             {query, 1},
	} {
		h := started(t, threeItems+publishItems, c.settings...)
		h.source.task.Reroutes = name == "routed"
		h.sql(missDeletes)
		h.survey()
		h.expect(threeReads[0])
		h.equal(strings.Count(h.log.String(), "data was lost"), c.losses)
	}
}

func TestReplacedTableDoesNotEmptyARoutedTopic(t *testing.T) {
	h := started(t, threeItems+publishItems)
	h.source.task.Reroutes = true
	h.sql("DROP TABLE items;" + threeItems + "ALTER PUBLICATION dbz_publication ADD TABLE items")
	h.survey()
	h.expect(threeReads...)
	h.equal(strings.Count(h.log.String(), "data was lost"), 1)
}

func TestTruncateWaitsUntilTheTableCanBeRead(t *testing.T) {
	h := started(t, threeItems+publishItems)
	h.sql(missDeletes)
	h.sql("BEGIN; LOCK items")
	h.survey()
	h.equal(len(h.next()), 0)
	h.sql("COMMIT")
	h.survey()
	h.expect("items t null", threeReads[0])
}

func TestSnapshotOverEarlierRecordsBeginsWithATruncate(t *testing.T) {
	for _, mode := range []string{"initial", "initial_only"} {
		h := started(t, threeItems+createParts)
		h.sql("DELETE FROM items; UPDATE parts SET id = id")
		h.dropSlot()
		h.written = true
		h.offsets = nil
		h.open("snapshot.mode=" + mode)
		h.expectNext("items t null", "one t null", "one r {id:1}")
	}
}

func TestTableThatIsIncludedAgainBeginsWithATruncate(t *testing.T) {
	h := started(t, threeItems+createParts)
	h.written = true
	h.open("table.exclude.list=public.items")
	h.sql("DELETE FROM items WHERE id > 1")
	h.expectQuiet()
	delete(h.settings, "table.exclude.list")
	h.open()
	h.expectQuiet("items t null", threeReads[0])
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
