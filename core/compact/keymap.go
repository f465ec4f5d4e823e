package compact

import (
	"math/bits"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// slot stores one key of any length:
//
//	0                8        11             16 bytes
//	+----------------+--------+--------------+
//	| fingerprint, 88 bits    | offset - from|   0: the slot is empty
//	| low            | high   | + 1          |
//	+----------------+--------+--------------+
type slot struct{ low, rest uint64 }

const (
	slotSize = 16
	// offsetBits is the width of a slot's offset, which is relative to KeyMap.from. That leaves 88
	// fingerprint bits, for a collision probability of 2^-25 among 2^32 keys.
	offsetBits = 40
	offsetMask = 1<<offsetBits - 1
	// slotsPerChunk makes a chunk 64 KiB. Chunks are allocated and cleared on first use, so that no
	// single step has to clear a large map.
	slotsPerChunk = 1 << 12
	// millionths is the LoadFactor of a full map.
	millionths = 1_000_000
)

// LoadFactor is the maximum fill ratio of a KeyMap, in millionths. A higher one holds more keys but
// makes lookups slower.
type LoadFactor int64

// KeyMap maps each key in a log's dirty section to its latest offset, in bounded memory. It is an
// open-addressing hash table that stores fingerprints instead of keys. Only Reset removes entries.
//
// Source: Kafka's SkimpyOffsetMap, which uses MD5 and 24 bytes per key.
type KeyMap struct {
	secret Secret
	// from is the base of the offsets in the slots.
	from kafka.Offset
	// slotsMax is the number of slots that fit in the memory limit. slots is the current table size.
	slotsMax int64
	slots    int64
	// limit is the maximum number of keys. Invariant: keys <= limit < slots.
	limit   int64
	keys    int64
	loadMax int64
	chunks  [][]slot
	// spare holds uncleared chunks from earlier passes.
	spare [][]slot
	// warmed keeps the compiler from eliminating the loads in warm.
	warmed uint64
}

// KeyMapBytesMin is the smallest memory limit of a KeyMap.
const KeyMapBytesMin = 16 * slotSize

// NewKeyMap returns a map that uses at most max(bytes, KeyMapBytesMin) of memory. load is clamped
// to between one millionth and one, and the map always accepts at least one key. Call Reset before
// using it.
func NewKeyMap(bytes int64, load LoadFactor) *KeyMap {
	return &KeyMap{slotsMax: max(bytes, KeyMapBytesMin) / slotSize,
		loadMax: min(max(int64(load), 1), millionths)}
}

// Reset empties the map and sizes it for the offsets [from, end), within its memory limit. It
// reuses existing memory. Pass a new secret each time.
func (m *KeyMap) Reset(secret Secret, from, end kafka.Offset) {
	// Size the table so that at least one slot stays empty, or probing for a missing key would not
	// terminate.
	wanted, keysMax := m.slotsMax, int64(end-from)
	if keysMax < m.slotsMax {
		wanted = min(m.slotsMax, (keysMax+1)*millionths/m.loadMax+1)
	}
	for _, chunk := range m.chunks {
		if cap(chunk) == slotsPerChunk {
			m.spare = append(m.spare, chunk[:slotsPerChunk])
		}
	}
	m.secret, m.from = secret, from
	m.slots = max(wanted, 2)
	m.limit = min(max(m.slots*m.loadMax/millionths, 1), m.slots-1)
	m.keys = 0
	chunks := int((m.slots + slotsPerChunk - 1) / slotsPerChunk)
	m.chunks = slices.Grow(m.chunks[:0], chunks)[:chunks]
	clear(m.chunks)
}

// Keys returns the number of keys in the map.
func (m *KeyMap) Keys() int64 { return m.keys }

// Bytes returns the memory allocated by the map.
func (m *KeyMap) Bytes() int64 {
	taken := int64(len(m.spare)) * slotsPerChunk * slotSize
	for _, c := range m.chunks {
		taken += int64(cap(c)) * slotSize
	}
	return taken
}

// put records a key's latest offset, which must not decrease. If the map is full, it returns false
// and changes nothing, even if the key is already present. Source: Kafka,
// Cleaner.buildOffsetMapForSegment.
func (m *KeyMap) put(f fingerprint, offset kafka.Offset) bool {
	assert.That(m.slots > 0, "Reset is called before the key map is used")
	relative := uint64(offset-m.from) + 1
	if m.keys >= m.limit || relative > offsetMask {
		return false
	}
	s := m.find(f, true)
	previous := s.rest & offsetMask
	assert.That(previous <= relative, "a key's offsets increase")
	if previous == 0 {
		m.keys++
	}
	s.low, s.rest = f.low, f.high<<offsetBits|relative
	return true
}

// newest returns a key's latest offset, or NoOffset if the key is not in the map.
func (m *KeyMap) newest(f fingerprint) kafka.Offset {
	if m.keys == 0 {
		return kafka.NoOffset
	}
	s := m.find(f, false)
	if s == nil || s.rest&offsetMask == 0 {
		return kafka.NoOffset
	}
	return m.from + kafka.Offset(s.rest&offsetMask) - 1
}

// home returns the first slot to probe for f.
func (m *KeyMap) home(f fingerprint) uint64 {
	at, _ := bits.Mul64(f.low, uint64(m.slots))
	return at
}

// find returns the slot that holds f, or the empty slot where f belongs. If that slot's chunk is
// not allocated, find allocates it if allocate is set, and otherwise returns nil.
func (m *KeyMap) find(f fingerprint, allocate bool) *slot {
	for i := m.home(f); ; i++ {
		if i == uint64(m.slots) {
			i = 0
		}
		chunk := m.chunks[i/slotsPerChunk]
		if chunk == nil {
			if !allocate {
				return nil
			}
			chunk = m.allocChunk(i / slotsPerChunk)
		}
		s := &chunk[i%slotsPerChunk]
		if s.rest&offsetMask == 0 ||
			s.low == f.low && s.rest>>offsetBits == f.high&(1<<(64-offsetBits)-1) {
			return s
		}
	}
}

// allocChunk allocates a chunk, reusing a spare one if possible. The exception is a short last
// chunk of the table, which gets new memory if the memory limit allows. Spares are full-sized, so
// using one for the short chunk could force the allocation of an extra full chunk later.
func (m *KeyMap) allocChunk(chunk uint64) []slot {
	size, last := min(slotsPerChunk, uint64(m.slots)-chunk*slotsPerChunk), len(m.spare)-1
	useSpare := size == slotsPerChunk || m.Bytes()+int64(size)*slotSize > m.slotsMax*slotSize
	if last >= 0 && useSpare {
		m.chunks[chunk], m.spare = m.spare[last][:size], m.spare[:last]
		clear(m.chunks[chunk])
	} else {
		m.chunks[chunk] = make([]slot, size)
	}
	return m.chunks[chunk]
}

// warm loads the first slot to probe for each fingerprint into the CPU cache. A large map does not
// fit in the cache, and these loads are independent, so their cache misses overlap.
func (m *KeyMap) warm(prints []fingerprint) {
	sum := uint64(0)
	for _, f := range prints {
		i := m.home(f)
		if chunk := m.chunks[i/slotsPerChunk]; chunk != nil {
			sum += chunk[i%slotsPerChunk].rest
		}
	}
	m.warmed = sum
}
