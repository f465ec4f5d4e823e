package watermark

import (
	"encoding/binary"

	"odradek/client/gateway"
)

const (
	chunkBytesMin, chunkBytesMax = 256, 32 << 10
	// An entry is the order time, offset, timestamp and header count, followed by the key, the value
	// and the headers, each after its length plus 1, or 0 for null.
	fixedBytes, lengthBytes = 28, 4
)

// queue holds copies of records, so that a record which waits retains no fetch response, and costs
// the garbage collector nothing. Bytes are never overwritten.
type queue struct {
	chunks       [][]byte
	count, bytes int
	time, offset int64 // of the head, if there is one
}

func entryBytes(r *gateway.Record) int {
	size := fixedBytes + 2*lengthBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 2*lengthBytes + len(h.Key) + len(h.Value)
	}
	return size
}

// push appends a record, and returns its size.
func (q *queue) push(r *gateway.Record, orderTime int64) int {
	size := entryBytes(r)
	last := len(q.chunks) - 1
	if last < 0 || cap(q.chunks[last])-len(q.chunks[last]) < size {
		capacity := max(size, chunkBytesMin, min(q.bytes, chunkBytesMax))
		q.chunks = append(q.chunks, make([]byte, 0, capacity))
		last++
	}
	data := binary.LittleEndian.AppendUint64(q.chunks[last], uint64(orderTime))
	data = binary.LittleEndian.AppendUint64(data, uint64(r.Offset))
	data = binary.LittleEndian.AppendUint64(data, uint64(r.Timestamp))
	data = binary.LittleEndian.AppendUint32(data, uint32(len(r.Headers)))
	data = appendField(appendField(data, r.Key), r.Value)
	for _, h := range r.Headers {
		data = appendField(appendField(data, []byte(h.Key)), h.Value)
	}
	q.chunks[last] = data
	if q.count == 0 {
		q.time = orderTime
		q.offset = r.Offset
	}
	q.count++
	q.bytes += size
	return size
}

// peek sets r to the head, and returns its size.
func (q *queue) peek(r *gateway.Record) int {
	data := q.chunks[0]
	r.Offset = q.offset
	r.Timestamp = int64(binary.LittleEndian.Uint64(data[16:]))
	headers := binary.LittleEndian.Uint32(data[24:])
	r.Key, data = cutField(data[fixedBytes:])
	r.Value, data = cutField(data)
	r.Headers = nil
	for range headers {
		var key, value []byte
		key, data = cutField(data)
		value, data = cutField(data)
		r.Headers = append(r.Headers, gateway.Header{Key: string(key), Value: value})
	}
	return len(q.chunks[0]) - len(data)
}

// pop removes the head, whose size peek has returned.
func (q *queue) pop(size int) {
	q.count--
	q.bytes -= size
	q.chunks[0] = q.chunks[0][size:]
	if len(q.chunks[0]) == 0 {
		q.chunks[0] = nil
		q.chunks = q.chunks[1:]
	}
	if q.count > 0 {
		q.time = int64(binary.LittleEndian.Uint64(q.chunks[0]))
		q.offset = int64(binary.LittleEndian.Uint64(q.chunks[0][8:]))
	}
}

func appendField(dst, field []byte) []byte {
	if field == nil {
		return binary.LittleEndian.AppendUint32(dst, 0)
	}
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(field)+1)), field...)
}

func cutField(data []byte) (field, rest []byte) {
	length := int(binary.LittleEndian.Uint32(data)) - 1
	data = data[lengthBytes:]
	if length < 0 {
		return nil, data
	}
	return data[:length:length], data[length:]
}
