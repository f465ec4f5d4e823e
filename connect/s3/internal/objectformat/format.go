package objectformat

import (
	"slices"

	"odradek/connect/data"
)

// chunkBytes is the size at which a Buffer starts another chunk instead of growing the last one.
const chunkBytes = 64 << 10

// Format is a file format. It is not safe for concurrent use.
type Format interface {
	// Extension returns the suffix of object names, such as ".json.gz".
	Extension() string
	// Append appends the buffered form of v. An error means that the format cannot hold v.
	Append(dst []byte, v data.Value) ([]byte, error)
	// Compatible reports whether one object can hold values of both schemas.
	Compatible(a, b *data.Schema) bool
	// Encode returns the contents of an object.
	Encode(*Buffer) ([]byte, error)
}

// Buffer holds the records of one object.
type Buffer struct {
	Schema         *data.Schema
	Records, Bytes int
	chunks         [][]byte // no record spans two chunks
}

// Add copies a result of Format.Append.
func (b *Buffer) Add(record []byte) {
	last := len(b.chunks) - 1
	switch {
	case last >= 0 && len(b.chunks[last])+len(record) <= chunkBytes:
		b.chunks[last] = append(b.chunks[last], record...)
	case last >= 0 && len(record) < chunkBytes/8:
		b.chunks = append(b.chunks, append(make([]byte, 0, chunkBytes), record...))
	default:
		b.chunks = append(b.chunks, slices.Clone(record))
	}
	b.Records++
	b.Bytes += len(record)
}
