package manifest

import (
	"encoding/binary"
	"encoding/json"
	"maps"
	"slices"
)

const (
	// SightingsMax is the number of keys that each partition adds to a list.
	SightingsMax = 64
	// sightingBytes is the size of an encoded Sighting: | list: 64 | key: 64 | partition: 32 |
	sightingBytes = 20
	// recordSightingsMax keeps a record within a broker's default size limit.
	recordSightingsMax = 20_000
)

// Sighting says that a key has reached the task of a partition. Its record is in the Log, which
// orders the sightings of all instances: of two tasks that see one key, the later finds the other.
type Sighting struct {
	List      uint64 // a hash that identifies the store and the input
	Key       uint64 // a hash of the key
	Partition int32
}

type sightingsRecord struct {
	Sightings []byte `json:"sightings"`
}

// Sightings indexes those that have been read.
type Sightings struct {
	partitions map[Sighting][]int32 // by list and key
	counts     map[Sighting]int     // by list and partition
	frozen     *Sightings           // a copy, or nil if there have been changes since
}

// RecordSightings appends the sightings that are new and fit into their lists. It then reads those
// of all other instances.
func (l *Log) RecordSightings(all []Sighting) error {
	if err := l.ReadAll(l.ID); err != nil {
		return err
	}
	var data []byte
	added := map[Sighting]int{}
	for _, s := range all {
		share := Sighting{List: s.List, Partition: s.Partition}
		isFull := l.sightings.counts[share]+added[share] >= SightingsMax
		if isFull || slices.Contains(l.Sighted(s.List, s.Key), s.Partition) {
			continue
		}
		added[share]++
		data = binary.BigEndian.AppendUint64(data, s.List)
		data = binary.BigEndian.AppendUint64(data, s.Key)
		data = binary.BigEndian.AppendUint32(data, uint32(s.Partition))
	}
	if len(data) == 0 {
		return nil
	}
	for chunk := range slices.Chunk(data, recordSightingsMax*sightingBytes) {
		value, _ := json.Marshal(sightingsRecord{chunk}) // marshalling bytes cannot fail
		if _, err := l.write(value, l.Gateway.Now()); err != nil {
			return err
		}
	}
	return l.ReadAll(l.ID)
}

// Sighted returns the partitions in which a list has a key, as of the last RecordSightings.
func (l *Log) Sighted(list, key uint64) []int32 {
	return l.sightings.Sighted(list, key)
}

// ReadSightings refreshes the log, and returns a copy of its sightings that never changes.
func (l *Log) ReadSightings(id ID) (*Sightings, error) {
	err := l.ReadAll(id)
	s := &l.sightings
	if s.frozen == nil {
		s.frozen = &Sightings{partitions: maps.Clone(s.partitions), counts: maps.Clone(s.counts)}
	}
	return s.frozen, err
}

// Sighted returns the partitions in which a list has a key.
func (s *Sightings) Sighted(list, key uint64) []int32 {
	return s.partitions[Sighting{List: list, Key: key}]
}

// Count returns the number of a partition's keys in a list. At SightingsMax it may lack some.
func (s *Sightings) Count(list uint64, partition int32) int {
	return s.counts[Sighting{List: list, Partition: partition}]
}

// ReadAll is Refresh, but passes no record.
func (l *Log) ReadAll(id ID) error {
	if err := l.Refresh(id); err != nil {
		return err
	}
	return l.readSkipped()
}

// add ignores the values of other records.
func (s *Sightings) add(value []byte) {
	var record sightingsRecord
	if json.Unmarshal(value, &record) != nil {
		return
	}
	for data := record.Sightings; len(data) >= sightingBytes; data = data[sightingBytes:] {
		s.Add(Sighting{List: binary.BigEndian.Uint64(data), Key: binary.BigEndian.Uint64(data[8:]),
			Partition: int32(binary.BigEndian.Uint32(data[16:]))})
	}
}

// Add indexes a sighting, unless it is known.
func (s *Sightings) Add(seen Sighting) {
	if s.partitions == nil {
		s.partitions = map[Sighting][]int32{}
		s.counts = map[Sighting]int{}
	}
	key := Sighting{List: seen.List, Key: seen.Key}
	if !slices.Contains(s.partitions[key], seen.Partition) {
		s.partitions[key] = append(s.partitions[key], seen.Partition)
		s.counts[Sighting{List: seen.List, Partition: seen.Partition}]++
		s.frozen = nil
	}
}
