package records

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

func TestEncodingAMirroredRecord(t *testing.T) {
	entry := &serde.Entry{Version: schema.Version{ID: 1},
		Schema: suite.Must(formats.Parse(schema.Source{Type: schema.Avro, Text: `"int"`}))}
	east := serde.Origin{Context: ".east"}
	lookup := func(from serde.Origin, _ int, _ []byte) (serde.Payload, error) {
		if from != east {
			t.Error("the ID was looked up in the local registry")
		}
		return serde.Payload{Entry: entry}, nil
	}
	for want, e := range map[serde.Origin]encoder{
		east: {spec: sameSchema, lookup: lookup},
		{}:   {spec: "latest", entry: entry},
	} {
		for _, document := range []string{"1", "2"} { // unchanged and edited
			r := &kgo.Record{Value: []byte(document), Headers: []kgo.RecordHeader{
				{Key: serde.OriginHeader(false), Value: east.Append(nil, []byte{0, 0, 0, 0, 1, 2}, nil)}}}
			err := e.encode(r, &r.Value, &recordjson.Schema{ID: 1})
			if got := serde.OriginOf(r.Headers, false, r.Value); got != want || err != nil {
				t.Errorf("%s with schema %s: got %v, %v", document, e.spec, got, err)
			}
		}
	}
}
