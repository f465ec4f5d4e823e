package storage

import (
	"encoding/binary"
	"math/bits"

	"odradek/core/base/textsum"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// The catalogue's file is a sequence of 64-byte slots, so corruption cannot hide where the next one
// starts. A later slot replaces an earlier one with the same key. Integers are little-endian.
//
//	         0    1      2        4
//	header   'H'  format          salt:8                                    slot 0
//	seal     'S'                  slots:8                                   slot 1
//	node     'N'  flags           epoch:8 incarnations:6*8
//	writes   'W'                  first writes:8                            absent if 0
//	stamp    'D'  flags           directory:16 (run:8 salt sum:4)*3
//	replica  'R'  flags  history  topic:16 partition:4 directory:16 target:16
//
// Bytes 60 to 63 are the CRC-32C of the rest. Except in the header, that is masked with the file's
// salt and the slot's number, so a stale or misplaced block is invalid.
//
// The seal counts the slots that are known to be durable, and is overwritten after each sync. An
// invalid or missing slot below that count is corruption. Any other is the torn end of a commit.
//
// A commit does not sync the seal. After a power loss, corruption of the last commit can therefore
// look like a torn write.
const (
	slotBytes = 64
	sumAt     = 60
	// catalogFormat is the log directory format that introduced this layout.
	catalogFormat = 5

	sealSlot, firstSlot = 1, 2

	kindHeader, kindSeal, kindNode, kindStamp, kindReplica = 'H', 'S', 'N', 'D', 'R'

	kindFirstWrites = 'W'
)

// catalogStatus is the condition in which the file was found.
type catalogStatus int

const (
	// catalogIntact means that every committed change was read.
	catalogIntact catalogStatus = iota
	// catalogCorrected is like catalogIntact, but a flipped bit had to be reversed.
	catalogCorrected
	// catalogCorrupt means that some changes are lost.
	catalogCorrupt
	// catalogAbsent means that there is no file.
	catalogAbsent
)

type slot [slotBytes]byte

func (s *slot) uint32At(at int) uint32     { return binary.LittleEndian.Uint32(s[at:]) }
func (s *slot) uint64At(at int) uint64     { return binary.LittleEndian.Uint64(s[at:]) }
func (s *slot) putUint32(at int, v uint32) { binary.LittleEndian.PutUint32(s[at:], v) }
func (s *slot) putUint64(at int, v uint64) { binary.LittleEndian.PutUint64(s[at:], v) }
func (s *slot) flag(bit int) bool          { return s[1]&(1<<bit) != 0 }

func packFlags(values ...bool) (packed byte) {
	for bit, set := range values {
		if set {
			packed |= 1 << bit
		}
	}
	return packed
}

func encodeSeal(slots int) slot {
	s := slot{kindSeal}
	s.putUint64(4, uint64(slots))
	return s
}

func encodeNode(n catalogNode) slot {
	s := slot{kindNode, packFlags(n.Outdated, n.Restored, n.RolledBack)}
	s.putUint64(4, uint64(n.Epoch))
	for i, id := range n.Incarnations {
		copy(s[12+8*i:], id[:])
	}
	return s
}

func decodeNode(s *slot) catalogNode {
	n := catalogNode{Outdated: s.flag(0), Restored: s.flag(1), RolledBack: s.flag(2),
		Epoch: kafka.BrokerEpoch(s.uint64At(4))}
	for i := range n.Incarnations {
		n.Incarnations[i] = [8]byte(s[12+8*i:])
	}
	return n
}

func encodeFirstWrites(count uint64) slot {
	s := slot{kindFirstWrites}
	s.putUint64(4, count)
	return s
}

func encodeStamp(stamp catalogStamp) slot {
	s := slot{kindStamp, packFlags(stamp.Closed)}
	copy(s[4:], stamp.Dir[:])
	for i, run := range []runID{stamp.Served, stamp.Found, stamp.Next} {
		s.putUint64(20+12*i, run.Number)
		s.putUint32(28+12*i, run.SaltSum)
	}
	return s
}

func decodeStamp(s *slot) catalogStamp {
	run := func(i int) runID { return runID{s.uint64At(20 + 12*i), s.uint32At(28 + 12*i)} }
	return catalogStamp{Dir: record.UUID(s[4:]), Served: run(0), Found: run(1), Next: run(2),
		Closed: s.flag(0)}
}

func encodeReplica(r catalogReplica) slot {
	s := slot{kindReplica, packFlags(r.Inferred, r.Offline, r.Listed), byte(r.History)}
	copy(s[4:], r.ID.Topic[:])
	s.putUint32(20, uint32(r.ID.Partition))
	copy(s[24:], r.Dir[:])
	copy(s[40:], r.Target[:])
	return s
}

func decodeReplica(s *slot) catalogReplica {
	id := kafka.TopicPartition{Topic: kafka.TopicID(s[4:]), Partition: kafka.Partition(s.uint32At(20))}
	return catalogReplica{id, catalogEntry{Dir: record.UUID(s[24:]), Target: record.UUID(s[40:]),
		History: replicaHistory(s[2]), Inferred: s.flag(0), Offline: s.flag(1), Listed: s.flag(2)}}
}

// slotMask returns the value that is combined with the checksum of a slot.
func slotMask(salt uint64, number int) uint32 {
	const golden = 0x9e3779b97f4a7c15
	if number == 0 {
		return 0
	}
	return uint32((salt + uint64(number)) * golden >> 32)
}

// appendSlot appends a slot with its checksum.
func appendSlot(data []byte, s slot, salt uint64, number int) []byte {
	data = append(data, s[:sumAt]...)
	sum := textsum.Sum(data[len(data)-sumAt:]) ^ slotMask(salt, number)
	return binary.LittleEndian.AppendUint32(data, sum)
}

// readSlot returns a slot of a file. It reverses a flipped bit in place.
func readSlot(data []byte, salt uint64, number int) (*slot, catalogStatus) {
	s := (*slot)(data[number*slotBytes:])
	want := s.uint32At(sumAt) ^ slotMask(salt, number)
	difference := textsum.Sum(s[:sumAt]) ^ want
	switch {
	case difference == 0:
		return s, catalogIntact
	case bits.OnesCount32(difference) == 1, textsum.Correct(s[:sumAt], want):
		return s, catalogCorrected
	}
	return s, catalogCorrupt
}

// liveSlots returns the number of slots that encode writes.
func (c *catalogContents) liveSlots() int {
	slots := firstSlot + 1 + len(c.stamps) + len(c.replicas)
	if c.firstWrites > 0 {
		slots++
	}
	return slots
}

// encode returns a whole file.
func (c *catalogContents) encode(salt uint64) []byte {
	data := make([]byte, 0, c.liveSlots()*slotBytes)
	add := func(s slot) { data = appendSlot(data, s, salt, len(data)/slotBytes) }
	header := slot{kindHeader, catalogFormat}
	header.putUint64(4, salt)
	add(header)
	add(encodeSeal(c.liveSlots()))
	add(encodeNode(c.node))
	if c.firstWrites > 0 {
		add(encodeFirstWrites(c.firstWrites))
	}
	for _, s := range c.stamps {
		add(encodeStamp(s))
	}
	for _, r := range c.replicas {
		add(encodeReplica(r))
	}
	return data
}

// decodeCatalog returns what is readable of a file. It may modify data.
func decodeCatalog(data []byte) (catalogContents, catalogStatus) {
	c := catalogContents{index: map[kafka.TopicPartition]int32{}}
	slots := len(data) / slotBytes
	if slots <= firstSlot {
		return c, catalogCorrupt
	}
	header, status := readSlot(data, 0, 0)
	if status == catalogCorrupt || header[0] != kindHeader || header[1] != catalogFormat {
		return c, catalogCorrupt
	}
	salt := header.uint64At(4)
	seal, found := readSlot(data, salt, sealSlot)
	status = max(status, found)
	sealed := seal.uint64At(4)
	if found == catalogCorrupt || seal[0] != kindSeal || sealed > uint64(slots) {
		status = catalogCorrupt
		sealed = uint64(slots)
	}
	for number := firstSlot; number < slots; number++ {
		s, found := readSlot(data, salt, number)
		if found == catalogCorrupt && uint64(number) >= sealed {
			break
		}
		if found != catalogCorrupt && !c.apply(s) {
			found = catalogCorrupt
		}
		status = max(status, found)
	}
	return c, status
}

// apply stores the value of a slot, and reports whether it is well-formed.
func (c *catalogContents) apply(s *slot) bool {
	switch {
	case s[0] == kindNode:
		c.node = decodeNode(s)
	case s[0] == kindFirstWrites:
		c.firstWrites = s.uint64At(4)
	case s[0] == kindStamp:
		c.putStamp(decodeStamp(s))
	case s[0] == kindReplica && replicaHistory(s[2]) <= hadRecords:
		c.putReplica(decodeReplica(s))
	default:
		return false
	}
	return true
}
