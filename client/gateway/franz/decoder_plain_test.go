package franz

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/core/batch"
	"odradek/core/kafka"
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
		for c.fetched = b.Build(); c.buffered(); polls++ {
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

// The first batch has a valid checksum, but fewer records than its header counts.
func TestMalformedBatchStopsThePartition(t *testing.T) {
	const crcAt, attributesAt = 17, 21
	for _, codec := range []batch.Codec{batch.Uncompressed, batch.Gzip} {
		b := batch.NewBuilder().Compress(codec, batch.DefaultLevel).Span(1)
		b.Append(0, nil, nil)
		data := b.At(0, 0).Build()
		data[batch.HeaderSize-1]++ // the record count
		sum := crc32.Checksum(data[attributesAt:], crc32.MakeTable(crc32.Castagnoli))
		binary.BigEndian.PutUint32(data[crcAt:], sum)
		c := &cursor{}
		c.fetched = append(data, b.At(2, 0).Build()...)
		d := decoder{decompressor: kgo.DefaultDecompressor()}
		d.decode(c)
		if !errors.Is(c.err, gateway.ErrInvalid) || c.position > 1 ||
			!strings.HasSuffix(c.err.Error(), "move the committed offset to 2") {
			t.Errorf("%v: at offset %d: %v", codec, c.position, c.err)
		}
	}
}
