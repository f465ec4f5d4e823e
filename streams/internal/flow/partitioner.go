package flow

import (
	"hash/crc32"
	"hash/fnv"
	"math/bits"
	"strings"

	"odradek/client/gateway"
)

// partitioners is a set of the default partitioners of common Kafka clients.
type partitioners uint8

const (
	murmur2 partitioners = 1 << iota
	crc
	fnv1a

	allPartitioners = murmur2 | crc | fnv1a
)

// partition returns the partition that the first partitioner of the set selects.
func (set partitioners) partition(key []byte, count int32) int32 {
	switch {
	case set&murmur2 != 0:
		return gateway.Partition(key, count)
	case set&crc != 0:
		return int32(crc32.ChecksumIEEE(key) % uint32(count))
	}
	h := fnv.New32a()
	h.Write(key)
	partition := int32(h.Sum32()) % count
	return max(partition, -partition)
}

// String names the partitioners.
func (set partitioners) String() string {
	if set == 0 {
		return "an unknown partitioner"
	}
	var names []string
	for i, name := range [...]string{"Java's murmur2", "librdkafka's CRC-32", "Sarama's FNV-1a"} {
		if set&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

// evidence summarizes the keys that one input of a task has had. It is persisted:
//
//	| unused: 1 | bitmap of key hashes: 59 | stores sampled: 1 | partitioners ruled out: 3 |
type evidence int64

const (
	sampledFlag evidence = 1 << 3
	bitmapShift          = 4
	bitmapBits           = 59
)

// coincidenceOdds sets when a partitioner counts as established: the odds must be at least this
// high against an unrelated partitioner having placed all the keys in the same way.
const coincidenceOdds = 1 << 24

// keysToEstablish returns the number of distinct keys that establish a partitioner. The partition
// count is at least 2.
func keysToEstablish(count int32) (keys int) {
	for odds := int64(1); odds < coincidenceOdds; odds *= int64(count) {
		keys++
	}
	return keys
}

// candidates returns the partitioners that can have placed all the keys.
func (e evidence) candidates() partitioners { return allPartitioners &^ partitioners(e) }

// keys returns a lower bound of the number of distinct keys.
func (e evidence) keys() int { return bits.OnesCount64(uint64(e) >> bitmapShift) }

// with adds a key that is in the given partition. It counts up to keysMax keys.
func (e evidence) with(key []byte, partition, count int32, keysMax int) evidence {
	if e.keys() < keysMax {
		h := fnv.New64a()
		h.Write(key)
		e |= 1 << (bitmapShift + h.Sum64()%bitmapBits)
	}
	for set := e.candidates(); set != 0; set &= set - 1 {
		first := set & -set
		// librdkafka places an empty key at random.
		if first.partition(key, count) != partition && (first != crc || len(key) > 0) {
			e |= evidence(first)
		}
	}
	return e
}
