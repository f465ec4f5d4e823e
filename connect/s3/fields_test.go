package s3

import (
	"io"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/dev/testkit/suite"
)

func TestFieldsKeysHeadersAndTombstones(t *testing.T) {
	f := newFixture(t)
	s := f.open("partitioner.class=FieldPartitioner partition.field.name=c flush.size=4 " +
		"store.kafka.keys=true keys.format.class=JsonFormat behavior.on.null.values=write " +
		"store.kafka.headers=true headers.format.class=JsonFormat filename.offset.zero.pad.width=0")
	suite.NoError(t, s.consume(0, 4, func(r *connect.SinkRecord) {
		r.Key, r.Value = r.Value, data.Value{}
		if i := r.Origin.Offset; i < 3 {
			r.Value.Data = data.Map{{Key: "c", Value: []any{"é /", nil}[i%2]}}
		} else {
			r.Headers = []connect.Header{{Key: "a", Value: []byte{0xff}}, {Key: "b"}}
			added := exact.NewNote([]string{exact.Key}, data.DateName, "1970-01-04", r.Key)
			r.Headers = exact.Notes{added}.Write(r.Headers) // as by the sink's TimestampConverter
		}
	}))
	for key, want := range map[string]string{
		"c=é %2F/t+0+0.json":        `{"c":"é /"};{"c":"é /"};`,
		"c=é %2F/t+0+0.keys.json":   "0;2;",
		"c=null/t+0+1.headers.json": `{"headers":[]};`,
		"tombstone/t+0+3.keys.json": "3;",
		"tombstone/t+0+3.headers.json": `{"headers":[{"key":"a","value":"/w=="},` +
			`{"key":"b","value":null}]};`,
	} {
		body, _, _, err := f.reader.client.GetObject(
			t.Context(), f.reader.bucket, f.settings["topics.dir"]+"/t/"+key, minio.GetObjectOptions{})
		suite.NoError(t, err)
		got, err := io.ReadAll(body)
		if suite.NoError(t, body.Close()); strings.ReplaceAll(string(got), "\n", ";") != want {
			t.Errorf("%s: got %s, %v", key, got, err)
		}
	}
}

func TestFieldTime(t *testing.T) {
	const millis = int64(19782 * 86_400_000)
	typed := func(name string, v any) data.Value {
		schema := &data.Schema{Type: data.TypeStruct,
			Fields: []data.Field{{Name: "t", Schema: &data.Schema{Name: name}}}}
		return data.Value{Data: data.Map{{Key: "a", Value: structOf(schema, v).Data}}}
	}
	for v, name := range map[any]string{millis: "", float64(millis): "", "1709164800000": "",
		"2024-02-29": "", "2024-02-29T01:00:00.000+0100": "", "2024-02-29 00:00:00": "",
		int32(19782): data.DateName, millis * 1000: "io.debezium.time.MicroTimestamp"} {
		if got, err := fieldTime(typed(name, v), "a.t"); err != nil || got.UnixMilli() != millis {
			t.Errorf("%v: got %v, %v", v, got, err)
		}
	}
	for _, v := range []any{nil, "yesterday", millis * 1000, int32(5), 1e300} {
		if got, err := fieldTime(typed("", v), "a.t"); err == nil {
			t.Errorf("%v: got %v", v, got)
		}
	}
}

func FuzzSegment(f *testing.F) {
	f.Add("../%2F\\\n\xff\uffffé")
	f.Fuzz(func(t *testing.T, text string) {
		segment := string(appendSegment(nil, text))
		if back, _ := url.PathUnescape(segment); back != text || !utf8.ValidString(segment) ||
			strings.ContainsAny(segment, "/\\\n") {
			t.Errorf("%q became %q", text, segment)
		}
	})
}
