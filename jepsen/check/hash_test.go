package check

import (
	"encoding/binary"
	"testing"

	"odradek/dev/testkit/suite"
)

// Flipping any bit of a long value changes its hash.
func TestHashDistinguishesLongValues(t *testing.T) {
	value := make([]byte, 3*longPart+13)
	seen := map[Hash]int{HashOf(value): -1}
	for bit := range 8 * len(value) {
		value[bit/8] ^= 1 << (bit % 8)
		h := HashOf(value)
		if other, twice := seen[h]; twice {
			t.Fatalf("bits %d and %d give the same hash %x", other, bit, h)
		}
		seen[h] = bit
		value[bit/8] ^= 1 << (bit % 8)
	}
}

// The records of a batch often differ only in a counter or a timestamp. Their hashes must still
// differ.
func TestHashDistinguishesSimilarRecords(t *testing.T) {
	seen := map[Hash]uint64{}
	value := make([]byte, 40)
	for i := range suite.Size[uint64](100_000, 2_000_000) {
		binary.BigEndian.PutUint32(value[8:], uint32(i%1000))
		binary.BigEndian.PutUint64(value[12:], 1_767_225_600_000+i/1000+i%1000)
		h := HashOf(nil, value)
		if other, twice := seen[h]; twice {
			t.Fatalf("records %d and %d have the same hash %x", other, i, h)
		}
		seen[h] = i
	}
}
