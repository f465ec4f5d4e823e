package sink

import (
	"errors"
	"fmt"
	"testing"

	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

// eventAt returns an event whose LSN is also its key.
func eventAt(op string, lsn int) message {
	return flat(lsn, fmt.Sprintf(`{"op":%q,"after":{},"ts_ms":7,"source":{"lsn":%d}}`, op, lsn))
}

func TestEventsBeforeAnotherPartitionsTruncateAreSkipped(t *testing.T) {
	for _, setup := range []string{"", simpleTable} {
		d := newDatabase(t, setup)
		s := d.open(replicate + "truncate.enabled=true auto.create=true")
		other := s.sibling(1)
		s.write(eventAt("t", 4), eventAt("c", 5))
		other.write(eventAt("c", 1), eventAt("t", 2), eventAt("c", 3), eventAt("c", 6))
		suite.NoError(t, s.checkpoint(), other.checkpoint())
		d.expect("SELECT id FROM t ORDER BY id", "[5] [6]")
	}
}

func TestPartitionThatOvertakesATruncateIsReplayed(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate + "truncate.enabled=true")
	ahead, behind := s.sibling(1), s.sibling(2)
	events := []message{eventAt("c", 2), eventAt("c", 4), eventAt("c", 6)}
	behind.write(eventAt("c", 1))
	ahead.write(events[:2]...)
	s.write(eventAt("t", 3), eventAt("c", 5))
	if err := ahead.try(events[2]); !errors.Is(err, extension.ErrRewound) {
		t.Fatal(err)
	}
	ahead.expectRestartAt(0).write(events...)
	suite.NoError(t, s.checkpoint(), behind.checkpoint())
	d.expect("SELECT id FROM t ORDER BY id", "[4] [5] [6]")
}

func TestOvertakenTruncateHaltsWithoutUpserts(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open("pk.mode=record_key truncate.enabled=true")
	s.sibling(1).write(eventAt("c", 2))
	s.expectStop(s.try(eventAt("t", 1)), true, "later rows")
	d.expect("SELECT id FROM t", "[2]")
}

func TestDroppedTableWithAFrontierIsReplayed(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate + "truncate.enabled=true")
	s.write(eventAt("c", 1))
	d.rows("DROP TABLE t")
	if err := s.checkpoint(); !errors.Is(err, extension.ErrRewound) {
		t.Fatal(err)
	}
}

func TestTruncateAfterTheSourceWasReloaded(t *testing.T) {
	const format = `{"op":%q,"after":{},"ts_ms":%d,"source":{"ts_ms":%[2]d,"lsn":%d}}`
	d := newDatabase(t, simpleTable)
	s := d.open(replicate + "truncate.enabled=true")
	idle := s.sibling(1)
	idle.write(flat(1, fmt.Sprintf(format, "c", 1, 900)))
	s.write(flat(0, fmt.Sprintf(format, "t", 3, 5)))
	idle.write(flat(2, fmt.Sprintf(format, "c", 2, 901)), flat(4, fmt.Sprintf(format, "c", 4, 6)))
	d.expect("SELECT id FROM t", "[4]")
}

func TestReplayDoesNotRepeatTheTruncateOfAnotherTable(t *testing.T) {
	d := newDatabase(t, simpleTable+"; CREATE TABLE u (LIKE t INCLUDING ALL)")
	inU := func(m message) message {
		m.topic = "u"
		return m
	}
	s := d.open(replicate + "truncate.enabled=true")
	ahead := s.sibling(1)
	events := []message{inU(eventAt("c", 1)), inU(eventAt("t", 2)), eventAt("c", 5)}
	ahead.write(events...)
	s.write(inU(eventAt("c", 3)), eventAt("t", 4))
	ahead.expectRestartAt(0).write(events...)
	suite.NoError(t, s.checkpoint())
	d.expect("SELECT t.id, u.id FROM t, u", "[5 3]")
}

func TestTruncateFromAWorkerWhoseClockIsBehind(t *testing.T) {
	const format = `{"op":%q,"after":{},"ts_ms":%d,"source":{"ts_ms":%d,"lsn":%[3]d,"txId":%s}}`
	// The truncate of a snapshot has no transaction, and older changes of its table can follow it.
	for transaction, want := range map[string]string{"7": "[4]", "null": "[2] [4]"} {
		d := newDatabase(t, simpleTable)
		s := d.open(replicate + "truncate.enabled=true")
		other := s.sibling(1)
		s.write(flat(0, fmt.Sprintf(format, "t", 100, 3, transaction)))
		other.write(flat(2, fmt.Sprintf(format, "c", 900, 2, "6")),
			flat(4, fmt.Sprintf(format, "c", 101, 4, "8")))
		d.expect("SELECT id FROM t ORDER BY id", want)
	}
}
