package remote

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"sort"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// The index of a segment divides its batches into chunks, which can be read and verified alone. A
// chunk's entry has the size of an aborted transaction's, and precedes those in the trailer:
//
//	                      8 bytes       8 bytes         4 bytes   4 bytes
//	aborted transaction | producer ID | first offset  | last offset        |
//	chunk               | end offset  | max timestamp | -size   | checksum |
//
// To a reader that knows no index, a chunk is a transaction that ends at a negative offset, and so
// affects no record. In the trailer, the index costs no extra object.
//
// A chunk's checksum covers the object from its start. Continuing the last one over the trailer
// gives the checksum in the manifest, which verifies the trailer without the batches.
//
// A timestamp lookup thus downloads the trailer and one chunk, and a new replica only the trailer.
// A segment without an index is downloaded whole by its first read.
// It is downloaded up to twice if the cache cannot hold one such segment for each slow consumer.

// DefaultChunkBytes is the most that a chunk has, unless it is one larger batch.
const DefaultChunkBytes = 64 << 10

// Chunk describes whole batches that follow those of the previous chunk.
type Chunk struct {
	// End and EndPosition are the offset and the position after the last batch.
	End          kafka.Offset
	EndPosition  int64
	MaxTimestamp kafka.Timestamp
	// Checksum is the CRC-32C of the object up to EndPosition.
	Checksum uint32
}

// Index has what is needed to serve parts of a segment.
type Index struct {
	// Chunks is empty if the segment can only be downloaded whole.
	Chunks  []Chunk
	Aborted []AbortedTransaction
}

// Find returns the number of the first chunk that ends after an offset.
func (x Index) Find(offset kafka.Offset) int {
	return sort.Search(len(x.Chunks), func(i int) bool { return x.Chunks[i].End > offset })
}

// Before returns the chunk that ends where chunk i starts, which is zero for the first.
func (x Index) Before(i int) Chunk {
	if i == 0 {
		return Chunk{}
	}
	return x.Chunks[i-1]
}

// divide returns the chunks of batches whose framing is valid.
func divide(batches []byte, chunkBytes int64) []Chunk {
	var chunks []Chunk
	var last Chunk
	for len(batches) > 0 {
		size := batch.Batch(batches).SizeInHeader()
		for size < int64(len(batches)) {
			next := batch.Batch(batches[size:]).SizeInHeader()
			if size+next > chunkBytes {
				break
			}
			size += next
		}
		last, _ = chunkAfter(last, batches[:size]) // fails only for invalid framing
		chunks = append(chunks, last)
		batches = batches[size:]
	}
	return chunks
}

// chunkAfter describes the batches that follow a chunk.
func chunkAfter(previous Chunk, batches []byte) (Chunk, error) {
	c := Chunk{
		EndPosition:  previous.EndPosition + int64(len(batches)),
		MaxTimestamp: kafka.NoTimestamp,
		Checksum:     continueChecksum(previous.Checksum, batches),
	}
	s := Segment{Batches: batches}
	err := s.Each(func(b batch.Batch) error {
		c.End = b.NextOffset()
		c.MaxTimestamp = max(c.MaxTimestamp, b.MaxTimestamp())
		return nil
	})
	return c, err
}

func continueChecksum(checksum uint32, data []byte) uint32 {
	return crc32.Update(checksum, crc32.MakeTable(crc32.Castagnoli), data)
}

// verifyChunks checks the data of the chunks that follow previous. It must have their total size.
func verifyChunks(previous Chunk, chunks []Chunk, data []byte) error {
	for _, want := range chunks {
		size := want.EndPosition - previous.EndPosition
		got, err := chunkAfter(previous, data[:size])
		if err != nil || got != want {
			return fmt.Errorf("%w: checksum mismatch in the bytes from %d to %d", ErrCorrupt,
				previous.EndPosition, want.EndPosition)
		}
		previous = want
		data = data[size:]
	}
	return nil
}

func appendChunks(data []byte, chunks []Chunk) []byte {
	position := int64(0)
	for _, c := range chunks {
		data = binary.BigEndian.AppendUint64(data, uint64(c.End))
		data = binary.BigEndian.AppendUint64(data, uint64(c.MaxTimestamp))
		data = binary.BigEndian.AppendUint32(data, uint32(position-c.EndPosition))
		data = binary.BigEndian.AppendUint32(data, c.Checksum)
		position = c.EndPosition
	}
	return data
}

// parseChunks splits the chunks off a trailer's list. If there are any, they cover the segment.
func parseChunks(e Entry, list []byte) (chunks []Chunk, rest []byte, _ error) {
	last := Chunk{End: e.Base}
	for ; len(list) > 0; list = list[abortedSize:] {
		size := -int64(int32(binary.BigEndian.Uint32(list[16:])))
		if size <= 0 {
			break
		}
		c := Chunk{
			End:          kafka.Offset(binary.BigEndian.Uint64(list)),
			EndPosition:  last.EndPosition + size,
			MaxTimestamp: kafka.Timestamp(binary.BigEndian.Uint64(list[8:])),
			Checksum:     binary.BigEndian.Uint32(list[20:]),
		}
		if c.End <= last.End {
			return nil, nil, fmt.Errorf("%w: its index is out of order", ErrCorrupt)
		}
		chunks = append(chunks, c)
		last = c
	}
	if len(chunks) > 0 && (last.End != e.End || last.EndPosition != e.Bytes) {
		return nil, nil, fmt.Errorf("%w: its index does not cover its batches", ErrCorrupt)
	}
	return chunks, list, nil
}
