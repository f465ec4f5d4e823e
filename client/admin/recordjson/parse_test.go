package recordjson

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func checkRoundTrip(t *testing.T, want kgo.Record) {
	t.Helper()
	line, err := json.Marshal(From(&want))
	if err != nil {
		t.Fatal(err)
	}
	if got, _, err := Parse(line, Documents{}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, %v; want %+v", line, got, err, want)
	}
}

func TestRoundTrip(t *testing.T) {
	fields := [][]byte{nil, {}, []byte("null"), {0xff, 0}, []byte("\ufeff\ufffd\\ud800\r\n\x00😀")}
	for i, a := range fields {
		for _, b := range fields {
			checkRoundTrip(t, kgo.Record{Key: a, Value: b, Partition: int32(i),
				Timestamp: time.UnixMilli(int64(i - 1)),
				Headers:   []kgo.RecordHeader{{Key: string(a), Value: b}, {Key: string(a), Value: a}}})
		}
	}
}

var rejected = map[string]string{
	`{}`:                                 `"value" is missing`,
	`{"key":"k"}`:                        `"value" is missing`,
	`{"key":"k","valueBase64":null}`:     `"value" is missing`,
	`null`:                               "expected a JSON object",
	`{"id":1,"value":null}`:              `unknown field "id"`,
	`{"value":{"a":1}}`:                  "must be a string",
	`{"value":"a","value":null}`:         "repeated",
	`{"value":"a"}{"value":"b"}`:         "text follows",
	`{"value":"a"`:                       "unexpected EOF",
	`{"value":"a","valueBase64":"YQ=="}`: "both",
	`{"valueBase64":"*"}`:                "illegal base64",
	`{"value":"\ud83d\ude00\udc80"}`:     `surrogate \udc80`,
	"{\"value\":\"\xe9\"}":               "invalid UTF-8",
	`{"value":"","timestamp":"now"}`:     `unexpected string in "timestamp"`,
	`{"value":"","partition":-1}`:        "negative",
	`{"value":"","headers":[null]}`:      `header 1: "name" is missing`,
	`EXPORT INCOMPLETE: "timeout"`:       "export failed",
	`partition,offset,timestamp,key`:     "CSV",
}

func TestParseRejects(t *testing.T) {
	for line, want := range rejected {
		_, _, err := Parse([]byte(line), Documents{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"key":"k","valueBase64":"","headers":[{"name":"a","value":null}]}`)
	for line := range rejected {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		r, _, err := Parse([]byte(line), Documents{})
		if err != nil {
			return
		}
		if r.Value == nil && !strings.Contains(line, "null") {
			t.Errorf("%s became a tombstone", line)
		}
		r.Partition, r.Timestamp = max(0, r.Partition), time.UnixMilli(r.Timestamp.UnixMilli())
		checkRoundTrip(t, r)
	})
}
