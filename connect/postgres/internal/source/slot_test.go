package source

import (
	"context"
	"fmt"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

func (h *harness) release() {
	h.close()
	h.awaitSlot("NOT active")
}

func (h *harness) dropSlot() {
	h.release()
	h.sql("SELECT pg_drop_replication_slot('@')")
}

func TestBackpressureKeepsTheConnectionAndConfirmsNothing(t *testing.T) {
	h := newHarness(t, createItems+"ALTER DATABASE @ SET wal_sender_timeout = '2s'")
	h.open()
	h.expect()
	committed := h.source.position.lsn
	h.sql("INSERT INTO items VALUES (1)")
	for len(h.poll().Records) == 0 {
	}
	h.awaitSlot(fmt.Sprintf("NOT active OR reply_time > '%s'", h.sql("SELECT now() + '2.1s'")))
	h.equal(h.slotHas(fmt.Sprintf("active AND confirmed_flush_lsn = '%s'", committed)), true)
	h.open()
	h.expect("items c {id:1,v:null}")
}

func TestQuietTablesDoNotRetainWAL(t *testing.T) {
	h := newHarness(t, createItems, "heartbeat.interval.ms=1")
	h.open()
	h.expect()
	end := h.sql("CREATE TABLE busy AS SELECT generate_series(1, 100);" +
		"SELECT pg_current_wal_insert_lsn()")
	for !h.slotHas("confirmed_flush_lsn >= '" + end + "'") {
		h.equal(len(h.next()), 0)
		for i := range h.source.confirmations.pending {
			h.source.confirmations.pending[i].due = time.Now()
		}
	}
	h.open() // would fail if the slot were ahead of the offset
	h.expect()
}

func TestGapsAreNeverSkipped(t *testing.T) {
	h := newHarness(t, createItems)
	h.open()
	h.expect()
	offset := h.offsets[0].Offset
	h.offsets[0].Offset = position{lsn: 1 << 60}.offset()
	h.contains(h.tryOpen(), "as after a restore")
	h.offsets[0].Offset = offset
	h.dropSlot()
	h.sql("INSERT INTO items VALUES (1)")
	h.contains(h.tryOpen(), "does not exist; DELETE all rows of the copies")
	h.sql("SELECT pg_create_logical_replication_slot('@', 'pgoutput')")
	h.contains(h.tryOpen(), "is ahead")
	h.offsets = nil
	h.open()
	h.expect("items r {id:1,v:null}")
}

func TestZombieIsTerminatedButAnotherConnectorIsNot(t *testing.T) {
	h := newHarness(t, threeItems, "max.batch.size=1")
	h.open()
	h.expectNext(threeReads[0])
	zombie := *h
	defer zombie.close()
	h.source = nil
	h.deployment = "second"
	h.contains(h.tryOpen(), "set a unique slot.name")
	h.deployment = "first"
	h.equal(h.slotHas("active"), true)
	h.open()
	h.expect(threeReads...)
	h.sql("TRUNCATE items") // the zombie's snapshot no longer locks the table
	zombie.pollUntilError()
	suite.NoError(h, h.ctx.Err())
}

func TestSlotOfAnotherKindIsRejected(t *testing.T) {
	h := newHarness(t, createItems+"SELECT pg_create_physical_replication_slot('@')")
	h.contains(h.tryOpen(), "not a pgoutput slot of this database")
}

func TestCancellationEndsPollAndReleasesTheSlot(t *testing.T) {
	h := newHarness(t, createItems)
	parent := h.ctx
	ctx, cancel := context.WithCancel(parent)
	h.ctx = ctx
	h.open()
	h.expect()
	cancel()
	h.contains(h.pollUntilError(), context.Canceled.Error())
	h.ctx = parent
	h.awaitSlot("NOT active")
}
