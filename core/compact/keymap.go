package compact

import (
	"math/bits"
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// slot is what a key takes, whatever its length:
//
//	0                8        11            16 bytes
//	+----------------+--------+-------------+
//	| fingerprint, 88 bits    | offset less |   place 0: the slot is empty
//	| low            | high   | from, + 1   |
//	+----------------+--------+-------------+
type slot struct{ low, rest uint64 }

const (
	slotSize = 16
	// placeBits are those of a slot that hold an offset, relative to where the map
	// begins. Two of 2^32 keys have the same 88 bits with a chance of 2^-25.
	placeBits = 40
	placeMask = 1<<placeBits - 1
	// slotsPerChunk: memory is taken, and cleared, in pieces of 64 KiB when something
	// first comes to them, so that no step has to clear all of a large map.
	slotsPerChunk = 1 << 12
	// millionths are the unit of a LoadFactor.
	millionths = 1_000_000
)

// LoadFactor is up to which part a KeyMap is filled, in millionths: a fuller one holds
// more keys and takes longer to search.
type LoadFactor int64

// KeyMap holds the newest offset of each key of a log's dirty part, in memory of a
// fixed limit: a hash table with open addressing that knows keys by their
// fingerprints. It keeps no key, and forgets nothing until Reset.
//
// Invariant: at most limit of its slots are used, and less than all of them.
//
// Source: Kafka's SkimpyOffsetMap, which uses MD5, and 24 bytes for a key.
type KeyMap struct {
	secret Secret
	// from is the offset that places are relative to.
	from kafka.Offset
	// slotsMax is how many the memory has room for; slots how many are in use now.
	slotsMax int64
	slots    int64
	// limit is how many keys the map takes.
	limit   int64
	keys    int64
	loadMax int64
	chunks  [][]slot
	// spare are chunks of earlier rounds, with whatever is in them.
	spare [][]slot
	// warmed keeps the compiler from leaving out what warm reads.
	warmed uint64
}

// KeyMapBytesMin is the least memory of a KeyMap: that of some keys.
const KeyMapBytesMin = 16 * slotSize

// NewKeyMap makes a map that takes at most so many bytes, or KeyMapBytesMin, and is
// filled up to a load factor, which is brought between a millionth and one. It takes
// one key at least, and no memory before Reset.
func NewKeyMap(bytes int64, load LoadFactor) *KeyMap {
	return &KeyMap{slotsMax: max(bytes, KeyMapBytesMin) / slotSize,
		loadMax: min(max(int64(load), 1), millionths)}
}

// Reset empties the map and makes it ready for the keys at offsets [from, end), as far as
// its memory goes: a small log needs little. The secret is another one each time. Memory
// that it has is used again.
func (m *KeyMap) Reset(secret Secret, from, end kafka.Offset) {
	// One slot more than keys, so that a search for what is not there always ends.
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

// Keys is how many keys are in the map.
func (m *KeyMap) Keys() int64 { return m.keys }

// Bytes is how much memory the map has.
func (m *KeyMap) Bytes() int64 {
	taken := int64(len(m.spare)) * slotsPerChunk * slotSize
	for _, c := range m.chunks {
		taken += int64(cap(c)) * slotSize
	}
	return taken
}

// put notes the newest offset of a key; offsets only rise. It is false, and the map
// as it was, when the map is full. Source: Kafka, Cleaner.buildOffsetMapForSegment,
// which does not look whether the key is there already, either.
func (m *KeyMap) put(f fingerprint, offset kafka.Offset) bool {
	assert.That(m.slots > 0, "Reset is called before the key map is used")
	place := uint64(offset-m.from) + 1
	if m.keys >= m.limit || place > placeMask {
		return false
	}
	s := m.find(f, true)
	was := s.rest & placeMask
	assert.That(was <= place, "a key's offsets increase")
	if was == 0 {
		m.keys++
	}
	s.low, s.rest = f.low, f.high<<placeBits|place
	return true
}

// newest is the newest offset of a key, or NoOffset for one that is not in the map.
func (m *KeyMap) newest(f fingerprint) kafka.Offset {
	if m.keys == 0 {
		return kafka.NoOffset
	}
	s := m.find(f, false)
	if s == nil || s.rest&placeMask == 0 {
		return kafka.NoOffset
	}
	return m.from + kafka.Offset(s.rest&placeMask) - 1
}

// home is where the search for a fingerprint begins.
func (m *KeyMap) home(f fingerprint) uint64 {
	at, _ := bits.Mul64(f.low, uint64(m.slots))
	return at
}

// find finds the slot of a fingerprint, or the empty one where it would be: nil
// where no memory was taken for that and take is not set.
func (m *KeyMap) find(f fingerprint, take bool) *slot {
	for i := m.home(f); ; i++ {
		if i == uint64(m.slots) {
			i = 0
		}
		chunk := m.chunks[i/slotsPerChunk]
		if chunk == nil {
			if !take {
				return nil
			}
			chunk = m.take(i / slotsPerChunk)
		}
		s := &chunk[i%slotsPerChunk]
		if s.rest&placeMask == 0 ||
			s.low == f.low && s.rest>>placeBits == f.high&(1<<(64-placeBits)-1) {
			return s
		}
	}
}

// take gives a chunk its memory; the last one may be shorter. It leaves the spare ones to others if
// there is room for it beside them: else they would have to be made anew, and be one too many.
func (m *KeyMap) take(chunk uint64) []slot {
	size, last := min(slotsPerChunk, uint64(m.slots)-chunk*slotsPerChunk), len(m.spare)-1
	whole := size == slotsPerChunk || m.Bytes()+int64(size)*slotSize > m.slotsMax*slotSize
	if last >= 0 && whole {
		m.chunks[chunk], m.spare = m.spare[last][:size], m.spare[:last]
		clear(m.chunks[chunk])
	} else {
		m.chunks[chunk] = make([]slot, size)
	}
	return m.chunks[chunk]
}

// warm reads the slots where the searches for some fingerprints begin. A large map is in
// no cache, so each search waits for the memory; reads that do not depend on each other
// wait together.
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
