package s3

import (
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/connect/data"
)

// bufferChunkBytes is the size at which an objectBuffer starts another chunk instead of growing the
// last one.
const bufferChunkBytes = 64 << 10

// objectBytesMax bounds an object that is read back, before and after decoding.
const objectBytesMax = 1<<31 - 1

// objectFormat encodes objects: as lines (format_lines.go) or as Parquet (parquet*.go). It is not
// safe for concurrent use.
//
// Records are buffered as plain bytes, and compressed only when their object is complete. Memory
// use therefore follows the buffered bytes, not the number of partitions and columns.
type objectFormat interface {
	// Extension returns the suffix of object names, such as ".json.gz".
	Extension() string
	// Append appends the buffered form of v. An error means that the format cannot hold v.
	Append(dst []byte, v data.Value) ([]byte, error)
	// Compatible reports whether one object can hold values of both schemas.
	Compatible(a, b *data.Schema) bool
	// Encode returns the contents of an object.
	Encode(*objectBuffer) ([]byte, error)
	// Decode returns the concatenated records of an object, each in the form of Normalize.
	Decode(object []byte) ([]byte, error)
	// Normalize converts a result of Append to the form that Decode returns.
	Normalize(record []byte, schema *data.Schema) []byte
}

// objectBuffer holds the records of one object.
type objectBuffer struct {
	Schema         *data.Schema
	Records, Bytes int
	chunks         [][]byte // no record spans two chunks
	discarded      uint32   // the CRC of the records before chunks
}

// Add copies a result of objectFormat.Append.
func (b *objectBuffer) Add(record []byte) {
	last := len(b.chunks) - 1
	switch {
	case last >= 0 && len(b.chunks[last])+len(record) <= bufferChunkBytes:
		b.chunks[last] = append(b.chunks[last], record...)
	case last >= 0 && len(record) < bufferChunkBytes/8:
		b.chunks = append(b.chunks, append(make([]byte, 0, bufferChunkBytes), record...))
	default:
		b.chunks = append(b.chunks, slices.Clone(record))
	}
	b.Records++
	b.Bytes += len(record)
}

// Checksum identifies all added records, whatever the compression. Objects store it, so the results
// of objectFormat.Append must not change between versions.
func (b *objectBuffer) Checksum() string {
	return fmt.Sprintf("%d/%d/%08x", b.Records, b.Bytes, b.crc())
}

// IsSuffixOf reports whether records ends with the added records, judging by their checksum.
func (b *objectBuffer) IsSuffixOf(records []byte) bool {
	return len(records) >= b.Bytes && crc32.ChecksumIEEE(records[len(records)-b.Bytes:]) == b.crc()
}

// Discard frees the records, but keeps them in the Checksum.
func (b *objectBuffer) Discard() { b.discarded, b.chunks = b.crc(), nil }

// Release frees the records. Only the counts remain valid.
func (b *objectBuffer) Release() { b.chunks = nil }

func (b *objectBuffer) crc() uint32 {
	sum := b.discarded
	for _, chunk := range b.chunks {
		sum = crc32.Update(sum, crc32.IEEETable, chunk)
	}
	return sum
}
