package source

import (
	"testing"
	"time"

	"odradek/connect/postgres/internal/source/replication"
)

func TestIdlePositionsAreConfirmedLate(t *testing.T) {
	var c confirmations
	var now time.Time
	confirmed := replication.LSN(1)
	expect := func(when string, want replication.LSN) {
		t.Helper()
		confirmed = max(confirmed, c.take(confirmed, now))
		if confirmed != want {
			t.Fatalf("%s, the slot is at %d, want %d", when, confirmed, want)
		}
	}
	c.add(10, true, now)
	expect("just after a heartbeat", 1)
	now = now.Add(idleConfirmDelay)
	c.add(20, true, now)
	expect("after the delay", 10)
	c.add(30, false, now)
	expect("after records", 30)
	c.add(40, true, now)
	c.add(40+idleRetainedBytes, true, now)
	expect("with much WAL", 40)
	c.hurried = true
	expect("when the server waits", 40+idleRetainedBytes)
}
