package streams_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// TestChecksumsAreThoseOfStreams in connect/internal/exact ties the checksums to the source's.
func TestExactTextDoesNotOutliveItsField(t *testing.T) {
	const (
		term  = `{"path":["value","after","term"],"type":"interval","text":"1 mon","crc":[3387604828]}`
		rate  = `{"path":["value","after","rate"],"type":"numeric","text":"NaN","crc":[0]}`
		price = `{"path":["value","price"],"type":"numeric","text":"1.50","crc":[2482089462]}`
		list  = `{"path":["value","list"],"type":"numeric","text":"{NaN,1.1}","crc":[1287464299]}`
		toast = `{"path":["value","after","body"],"unchanged":true}`
		row   = `{"after":{"term":26298,"rate":null,"name":"a"}}`
	)
	for _, c := range []struct {
		name, in, out string
		notes, want   []string
	}{
		{"unchanged", row, row, []string{term, rate}, []string{term, rate}},
		{"another field", row, `{"after":{"rate":null,"term":26298}}`,
			[]string{term, rate}, []string{term, rate}},
		{"another spelling", row, `{"price":{"value":"Dw==","scale":1},"list":[null,1.10]}`,
			[]string{price, list}, []string{price, list}},
		{"without its schema", `{"schema":{},"payload":` + row + `}`, "\x00\x00\x00\x00\x01" + row,
			[]string{term}, []string{term}},
		{"masked", row, `{"after":{"term":0,"rate":null}}`,
			[]string{term, rate, toast}, []string{rate, toast}},
		{"removed", row, `{"after":{}}`, []string{term, rate}, nil},
		{"the same binary data", "\x00\x01", "\x00\x01", []string{term}, []string{term}},
		{"other binary data", "\x00\x01", "\x00\x02", []string{term, toast}, []string{toast}},
	} {
		topology := streams.NewTopology("app")
		in := streams.From(topology, "in", streams.String, streams.String)
		mapped := streams.MapValues(in, func(string) string { return c.out })
		mapped.To("to", streams.String, streams.String)
		mapped.ToWith(streams.Destination[string, string]{Topic: "with"}, streams.String, streams.String)
		rows := streams.FromTable(topology, "rows", "rows", streams.String, streams.String)
		streams.MapTableValues(rows, func(string) string { return c.out }).
			Coalesce().ToStream().To("coalesced", streams.String, streams.String)
		mapped.Repartition("again", 0).To("repartitioned", streams.String, streams.String)
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
		header := streams.Header{Key: "__odradek.exact", Value: []byte(noteList(c.notes))}
		sent := streams.Record[string, string]{Key: "k", Value: c.in, Headers: []streams.Header{header}}
		for _, topic := range []string{"in", "rows"} {
			suite.NoError(t, streamstest.Input(d, topic, streams.String, streams.String).TryPipe(sent))
		}
		topics := []string{"to", "with", "repartitioned", "coalesced"}
		if c.name == "the same binary data" { // a later step cannot compare it with the input
			topics = topics[:3]
		}
		for _, topic := range topics {
			got := ""
			record := streamstest.Output(d, topic, streams.String, streams.String).Read()[0]
			for _, h := range record.Headers {
				got += string(h.Value)
			}
			if got != noteList(c.want) {
				t.Errorf("%s, in %s: got %s, want %s", c.name, topic, got, noteList(c.want))
			}
		}
	}
}

func noteList(notes []string) string {
	if notes == nil {
		return ""
	}
	return "[" + strings.Join(notes, ",") + "]"
}
