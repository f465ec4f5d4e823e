package sink

import (
	"fmt"
	"testing"
	"time"

	"odradek/connect/internal/exact"
	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

// writeUnwrapped writes a row whose timestamp is also its key. The column ts_ms is not a time.
func (r *runningSink) writeUnwrapped(millis int) error {
	r.now = time.UnixMilli(int64(millis))
	row := flat(millis, fmt.Sprintf(`{"id":%d,"ts_ms":99}`, millis))
	row.header = "__debezium.context.connectorName"
	return r.try(row)
}

func (r *runningSink) truncateUnwrapped(millis int, table string) error {
	r.now = time.UnixMilli(int64(millis))
	return r.try(message{header: exact.Truncate, headerValue: table})
}

func TestUnwrappedTruncateIsOrderedAgainstOtherPartitions(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open(replicate + "truncate.enabled=true auto.create=true")
	behind, ahead := s.sibling(1), s.sibling(2)
	suite.NoError(t, s.writeUnwrapped(1), ahead.writeUnwrapped(5), s.truncateUnwrapped(3, "public.t"))
	suite.NoError(t, behind.writeUnwrapped(2), behind.writeUnwrapped(4))
	expectError(t, ahead.checkpoint(), extension.ErrRewound.Error())
	suite.NoError(t, ahead.expectRestartAt(0).writeUnwrapped(5))
	d.expect("SELECT id FROM t ORDER BY id", "[4] [5]")
}

func TestUnwrappedTruncateSparesRowsOfUnknownOrigin(t *testing.T) {
	for remedy, want := range map[string]string{
		"truncate.enabled=false": "[1]", "table.merging.enabled=true": "",
	} {
		d := newDatabase(t, "")
		s := d.open(replicate + "truncate.enabled=true auto.create=true")
		suite.NoError(t, s.writeUnwrapped(1))
		s.expectStop(s.truncateUnwrapped(2, "tenant1.t"), false, remedy)
		s.settings += " " + remedy
		suite.NoError(t, suite.Must(s.restart()).truncateUnwrapped(2, "tenant1.t"))
		d.expect("SELECT id FROM t", want)
	}
}
