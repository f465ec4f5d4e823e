package flow

import (
	"fmt"

	"odradek/client/manifest"
	"odradek/streams/internal/store"
)

// One call of Strays.Pending reads this many of the older entries, or of their bytes.
const scannedKeysMax, scannedBytesMax = 1024, 1 << 20

// knownPartitioners is the size of allPartitioners. The first is murmur2.
const knownPartitioners = 3

// Strays finds the keys in one partition of a store that each known partitioner would place
// elsewhere. Their sightings show the queries of other instances what a sample cannot. A partition
// that follows murmur2 has none.
type Strays struct {
	locator   Locator
	store     *store.Store
	partition int32
	keys      [knownPartitioners]map[uint64]bool // by the hash of their encoding
	pending   []manifest.Sighting
	next      []byte // the first key that has not been scanned
	scanned   bool
}

// Strays returns nil if the store can have none.
func (l Locator) Strays(s *store.Store, partition int32) *Strays {
	if l.Repartitioned || l.Count < 2 {
		return nil
	}
	strays := &Strays{locator: l, store: s, partition: partition}
	for i := range strays.keys {
		strays.keys[i] = map[uint64]bool{}
	}
	return strays
}

// Pending checks the uncommitted keys and some older ones. It returns the sightings to record.
func (s *Strays) Pending() []manifest.Sighting {
	for r := range s.store.Changes {
		if r.Value != nil {
			s.add(r.Key)
		}
	}
	if !s.scanned {
		s.scan()
	}
	if len(s.keys[0]) == 0 {
		return nil
	}
	return s.pending
}

// Recorded ends the wait of the sightings that Pending has returned.
func (s *Strays) Recorded() {
	if len(s.keys[0]) > 0 {
		s.pending = nil
	}
}

// scan continues through the stored keys, since the first release has recorded none.
func (s *Strays) scan() {
	keys, size := 0, 0
	s.scanned = true
	s.store.Range(s.next, nil, func(key, value []byte, _ int64) bool {
		if keys == scannedKeysMax || size >= scannedBytesMax {
			s.next = append(s.next[:0], key...)
			s.scanned = false
			return false
		}
		s.add(key)
		keys++
		size += len(value)
		return true
	})
}

func (s *Strays) add(storeKey []byte) {
	l := &s.locator
	key := l.PlacedKey(storeKey)
	if key == nil {
		return
	}
	for i := range knownPartitioners {
		by := murmur2 << i
		if len(s.keys[i]) == manifest.SightingsMax || by.partition(key, l.Count) == s.partition {
			continue
		}
		if hash := hashOf(key); !s.keys[i][hash] {
			s.keys[i][hash] = true
			seen := manifest.Sighting{List: l.strayList(by), Key: hash, Partition: s.partition}
			s.pending = append(s.pending, seen)
		}
	}
}

// strayList identifies the keys that contradict a partitioner. It ends with a discarded store.
func (l *Locator) strayList(by partitioners) uint64 {
	return hashOf(fmt.Appendln(nil, "strays", l.ChangelogID, l.Count, uint8(by)))
}

// Elsewhere returns the partitions that may have a key although Partition selects another.
func (l *Locator) Elsewhere(key []byte, all *manifest.Sightings) (partitions []int32) {
	list := l.strayList(l.partitioner())
	partitions = append(partitions, all.Sighted(list, hashOf(key))...)
	for partition := range l.Count {
		if all.Count(list, partition) >= manifest.SightingsMax {
			partitions = append(partitions, partition)
		}
	}
	return partitions
}

// Unsighted returns the partition in which murmur2 puts a key, if the locator follows another
// partitioner. It reports whether that partition may have the key without a sighting.
func (l *Locator) Unsighted(key []byte, all *manifest.Sightings) (partition int32, possible bool) {
	partition = murmur2.partition(key, l.Count)
	if l.partitioner().partition(key, l.Count) == partition {
		return partition, false
	}
	return partition, all.Count(l.strayList(murmur2), partition) == 0
}

// partitioner returns the one that Partition uses.
func (l *Locator) partitioner() partitioners {
	if set := l.evidence.candidates(); l.Established() {
		return set & -set
	}
	return murmur2
}
