package franz

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/client/gateway"
)

// The same records are decoded twice: from a compressed batch by kgo, and from an uncompressed
// batch by decodePlain.
func TestPlainBatchDecodesLikeCompressedOne(t *testing.T) {
	const count = 2*pollRecordsMax + 5
	decodeAll := func(codec batch.Codec) (records []gateway.Record, polls int) {
		b := batch.NewBuilder().At(100, 0).Compress(codec, batch.DefaultLevel).Span(3 * count)
		for i := range int32(count) {
			fields := [][]byte{nil, {}, fmt.Append(nil, i)}
			b.AppendAt(2*i, kafka.Timestamp(5000-i), batch.Record{Key: fields[i%3], Value: fields[i/3%3],
				Headers: []batch.Header{{Key: "h", Value: fields[i%3]}}[:i%2]})
		}
		c, d := &cursor{position: 109}, decoder{decompressor: kgo.DefaultDecompressor()}
		for c.fetched.RecordBatches = b.Build(); c.buffered(); polls++ {
			d.reset()
			records = append(records, d.decode(c)...)
		}
		if c.err != nil || c.position != 101+3*count || len(records) != count-5 {
			t.Fatalf("%v: %d records up to offset %d: %v", codec, len(records), c.position, c.err)
		}
		return records, polls
	}
	want, _ := decodeAll(batch.Gzip)
	got, polls := decodeAll(batch.Uncompressed)
	if equal := reflect.DeepEqual(got, want); !equal || polls < 2 {
		t.Errorf("equal: %v, in %d polls", equal, polls)
	}
}
