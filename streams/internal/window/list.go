package window

import "encoding/binary"

// A list holds records in arrival order. The list's own entry holds the number of full chunks,
// followed by the last chunk. The full chunks are in the overflow key space.
//
//	list  = count:uint32 chunk
//	chunk = { time:int64 length:uvarint value }
const (
	countBytes = 4
	// chunkBytesMax limits the bytes that an append rewrites. A larger record has its own chunk.
	chunkBytesMax = 512
)

// record is an element of a list.
type record struct {
	time  int64
	value []byte
}

func (o *operator) appendToList(listKey []byte, r record) {
	list, _, _ := o.store.Get(listKey)
	count, chunk := parseList(list)
	if len(chunk) > 0 && len(chunk)+len(r.value) > chunkBytesMax {
		o.store.Put(o.bound.overflow(listKey, count), chunk, r.time)
		count, chunk = count+1, nil
	}
	list = append(binary.BigEndian.AppendUint32(o.value[:0], count), chunk...)
	list = binary.AppendUvarint(appendTime(list, r.time), uint64(len(r.value)))
	o.value = append(list, r.value...)
	o.store.Put(listKey, o.value, r.time)
}

// readList appends to dst the records of a list that are in the closed interval.
func (o *operator) readList(dst []record, listKey, list []byte, interval Window) []record {
	count, last := parseList(list)
	for number := range count {
		chunk, _, _ := o.store.Get(o.bound.overflow(listKey, number))
		dst = readChunk(dst, chunk, interval)
	}
	return readChunk(dst, last, interval)
}

func (o *operator) deleteList(listKey, list []byte) {
	count, _ := parseList(list)
	for number := range count {
		o.store.Delete(o.bound.overflow(listKey, number), o.observed)
	}
	o.store.Delete(listKey, o.observed)
}

func parseList(list []byte) (count uint32, last []byte) {
	if list == nil {
		return 0, nil
	}
	return binary.BigEndian.Uint32(list), list[countBytes:]
}

func readChunk(dst []record, chunk []byte, interval Window) []record {
	for len(chunk) > 0 {
		time, rest := cutTime(chunk)
		length, n := binary.Uvarint(rest)
		end := n + int(length)
		if interval.Start <= time && time <= interval.End {
			dst = append(dst, record{time, rest[n:end:end]})
		}
		chunk = rest[end:]
	}
	return dst
}
