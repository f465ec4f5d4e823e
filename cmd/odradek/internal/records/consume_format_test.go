package records

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

func sample() []*kgo.Record {
	return []*kgo.Record{
		{Topic: "orders", Partition: 2, Offset: 7, Timestamp: time.UnixMilli(1_700_000_000_000),
			Key: []byte("k"), Value: []byte("v<&>"), LeaderEpoch: 3,
			Headers: []kgo.RecordHeader{{Key: "h", Value: []byte("1")}, {Key: "n"}}},
		{Topic: "orders", Partition: 2, Offset: 8, Timestamp: time.UnixMilli(0), Value: []byte{0xff}},
		{Topic: "orders", Partition: 2, Offset: 9, Timestamp: time.UnixMilli(0), Key: []byte{}},
	}
}

func TestSink(t *testing.T) {
	yes := true
	for _, c := range []struct {
		options *consume
		want    string
	}{
		{&consume{delimiter: `\n`}, "v<&>\n\xff\n\n"},
		{&consume{delimiter: `\n`, chomp: true}, "v<&>\n\xff\n"},
		{&consume{delimiter: `\0`}, "v<&>\x00\xff\x00\x00"},
		{&consume{delimiter: ""}, "v<&>\xff"},
		{&consume{format: `%t/%p/%o %T %K %S %k=%v [%h] %%\n`},
			"orders/2/7 1700000000000 1 4 k=v<&> [h=1,n=] %\n" +
				"orders/2/8 0 -1 1 =\xff [] %\norders/2/9 0 0 -1 = [] %\n"},
		{&consume{format: `%D|`},
			"2023-11-14T22:13:20.000Z|1970-01-01T00:00:00.000Z|1970-01-01T00:00:00.000Z|"},
		{&consume{asJSON: &yes},
			`{"topic":"orders","partition":2,"offset":7,"leaderEpoch":3,"timestamp":1700000000000,` +
				`"timestampType":"CreateTime","key":"k","value":"v<&>",` +
				`"headers":[{"name":"h","value":"1"},{"name":"n","value":null}]}` + "\n" +
				`{"topic":"orders","partition":2,"offset":8,"leaderEpoch":0,"timestamp":0,` +
				`"timestampType":"CreateTime","key":null,"value":null,"valueBase64":"/w=="}` + "\n" +
				`{"topic":"orders","partition":2,"offset":9,"leaderEpoch":0,"timestamp":0,` +
				`"timestampType":"CreateTime","key":"","value":null}` + "\n"},
	} {
		var out bytes.Buffer
		o := c.options
		o.Connector = &connection.Connector{Console: &cli.Console{Out: &out}}
		if o.asJSON == nil {
			o.asJSON = new(bool)
		}
		s, err := o.sink()
		if err != nil {
			t.Fatal(err)
		}
		for _, record := range sample() {
			s.record(record)
		}
		if err := s.out.Flush(); err != nil || out.String() != c.want {
			t.Errorf("got %q, %v\nwant %q", out.String(), err, c.want)
		}
	}
}

// testReader returns a reader for offsets [next, end) of partition 0 that needs no broker.
func testReader(next, end, limit int64, follow bool) (*reader, *bytes.Buffer, *[]int32) {
	var out bytes.Buffer
	var paused []int32
	o := &consume{topic: "orders", recordsMax: limit, delimiter: `\n`, asJSON: new(bool),
		Connector: &connection.Connector{Console: &cli.Console{Out: &out}}}
	s, _ := o.sink()
	p := &partitionRange{next: next, end: end}
	r := &reader{consume: o, ranges: []*partitionRange{p}, sink: s, follow: follow, open: 1,
		byID: map[int32]*partitionRange{0: p}, pause: func(p int32) { paused = append(paused, p) }}
	return r, &out, &paused
}

func numbered(offsets ...int64) []*kgo.Record {
	var records []*kgo.Record
	for _, offset := range offsets {
		records = append(records, &kgo.Record{Offset: offset, Value: []byte{byte('a' + offset)}})
	}
	return records
}

func TestEmitStopsAtEndOffset(t *testing.T) {
	for _, c := range []struct {
		name            string
		end, recordsMax int64
		follow          bool
		offsets         []int64
		want            string
		done            bool
	}{
		{"to the end", 3, -1, false, []int64{0, 1, 2}, "a b c", true},
		{"not past it", 3, -1, false, []int64{0, 1, 2, 3, 4}, "a b c", true},
		{"with a gap at the end", 5, -1, false, []int64{0, 1, 7}, "a b", true},
		{"not there yet", 5, -1, false, []int64{0, 1}, "a b", false},
		{"at most two", 5, 2, false, []int64{0, 1, 2}, "a b", false},
		{"following", 2, -1, true, []int64{0, 1, 2, 3}, "a b c d", false},
	} {
		r, out, paused := testReader(0, c.end, c.recordsMax, c.follow)
		r.emit(t.Context(), 0, numbered(c.offsets...))
		r.sink.out.Flush()
		if got := strings.Join(strings.Fields(out.String()), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if done := r.open == 0; done != c.done || done != (len(*paused) == 1) {
			t.Errorf("%s: done %v, want %v; paused %v", c.name, done, c.done, *paused)
		}
	}
}
