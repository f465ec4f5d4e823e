package recordjson

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A document must not be mistaken for text or for a tombstone, nor lose digits.
func TestDecodedRoundTrip(t *testing.T) {
	named := &Schema{ID: 7, Type: "PROTOBUF", Message: "shop.Order"}
	for _, document := range []string{`null`, `"text"`, `{"id":9007199254740993,"a":"\ud800"}`} {
		for _, schemas := range []Schemas{{Key: named}, {Value: named}, {named, named}} {
			want := kgo.Record{Key: []byte(document), Value: []byte(document), Timestamp: time.UnixMilli(1)}
			line, err := json.Marshal(FromDecoded(&want, schemas))
			if err != nil {
				t.Fatal(err)
			}
			got, origin, err := Parse(line, Documents{})
			if err != nil || !reflect.DeepEqual(got, want) || !reflect.DeepEqual(origin.Schemas, schemas) {
				t.Errorf("%s: got %+v, %+v, %v", line, got, origin, err)
			}
		}
	}
}
