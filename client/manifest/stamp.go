package manifest

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
)

// A stamp follows the task's own metadata, as stampSeparator and the base64 of big-endian entries:
//
//	| CRC-32 of a name: 32 | CRC-32 of a topic ID: 32 | value: 64 |
//
// Readers ignore entries with names that they do not know. These are the kinds:
//
//	a changelog's name   its ID       its end offset
//	inputEntry           the input's  the offset, which a restore may lower; 0 in version 0.4
//	deploymentEntry      the Log's    deployment: 32 | CRC-32 of the subtopology's hash: 32
//	watermarkEntry       zero         the lowest order time that the input has yet to process
//	inputTimeEntry       zero         the event time of the input's latest record
//	caughtUpEntry        zero         when a table's input last had no record from the offset on
//	retentionEntry       zero         that input's lowest known delete.retention.ms since then
//	heldEntry + a topic  zero         the lowest time that the task holds back from that topic
//	factsEntry           zero         the length of the facts, which follow as the rest of the stamp
const (
	stampSeparator  = ";changelogs:"
	entryBytes      = 16
	inputEntry      = "(input)" // not a valid topic name
	deploymentEntry = "(deployment)"
	factsEntry      = "(facts)"
	watermarkEntry  = "(watermark)"
	inputTimeEntry  = "(input time)"
	caughtUpEntry   = "(caught up)"
	retentionEntry  = "(tombstone retention)"
	heldEntry       = "(held)"
	// reorderedFlag is the highest bit of the value of deploymentEntry; see Stamp.Reordered.
	reorderedFlag = 1 << 63
)

// Stamp is the part of a committed offset's metadata that identifies the topics and the topology
// that the offset belongs to. Offsets that a tool has set have an empty stamp.
type Stamp []byte

// IsOurs reports whether a streams task, and not a tool, has written an offset's metadata.
func IsOurs(metadata string) bool { return strings.HasPrefix(metadata, "odradek") }

// CutStamp splits the metadata of a committed offset.
func CutStamp(metadata string) (rest string, s Stamp) {
	rest, text, _ := strings.Cut(metadata, stampSeparator)
	s, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return rest, nil
	}
	return rest, s
}

// String returns the suffix for the metadata.
func (s Stamp) String() string { return stampSeparator + base64.RawStdEncoding.EncodeToString(s) }

// WithEnd adds the end offset of a changelog. The high watermark is not a safe restore target,
// because a deposed leader can report a stale one.
func (s Stamp) WithEnd(changelog string, id ID, end int64) Stamp {
	return s.with(changelog, id, uint64(end))
}

// End returns the end offset of a changelog, or 0 if the stamp has none. It returns false if the
// offset belongs to a topic with another ID.
func (s Stamp) End(changelog string, id ID) (end int64, sameID bool) {
	if s.isPacked() {
		return s.packedEnd(changelog, id)
	}
	value, found, sameID := s.entry(changelog, id)
	return int64(value), sameID || !found
}

// WithInput adds the offset itself and the ID of its topic.
func (s Stamp) WithInput(id ID, offset int64) Stamp {
	return s.with(inputEntry, id, uint64(offset))
}

// Position returns the offset that the task committed, or 0 if the stamp lacks it.
func (s Stamp) Position() int64 {
	value, _, _ := s.entry(inputEntry, ID{})
	return int64(value)
}

// Input reports whether the stamp names its topic, and whether that has another ID than id.
func (s Stamp) Input(id ID) (found, recreated bool) {
	_, found, sameID := s.entry(inputEntry, id)
	return found, found && !sameID
}

// WithDeployment adds the latest deployment that the instance knew, and its subtopology's hash.
func (s Stamp) WithDeployment(log ID, deployment int64, hash string) Stamp {
	return s.with(deploymentEntry, log, uint64(deployment)<<32|uint64(checksum([]byte(hash))))
}

// Deployment returns the deployment, or -1 if the stamp has none from that log, and whether a
// subtopology with another hash wrote the stamp.
func (s Stamp) Deployment(log ID, hash string) (deployment int64, otherHash bool) {
	value, _, sameID := s.entry(deploymentEntry, log)
	if !sameID {
		return -1, false
	}
	return int64((value &^ reorderedFlag) >> 32), uint32(value) != checksum([]byte(hash))
}

// Reordered marks an offset after which some records have been processed already. It fences an
// instance of release 0.4, which cannot be rejected and would process them again: that takes the
// mark for a later deployment, and waits.
func (s Stamp) Reordered() Stamp {
	s = slices.Clone(s)
	for rest := s; len(rest) >= entryBytes; rest = rest[entryBytes:] {
		if binary.BigEndian.Uint32(rest) == checksum([]byte(deploymentEntry)) {
			binary.BigEndian.PutUint64(rest[8:], binary.BigEndian.Uint64(rest[8:])|reorderedFlag)
			break
		}
	}
	return s
}

// WithWatermark adds the input's watermark, unless it is negative.
func (s Stamp) WithWatermark(time int64) Stamp {
	if time < 0 {
		return s
	}
	return s.with(watermarkEntry, ID{}, uint64(time))
}

// Watermark returns the input's watermark at the committed offset, or -1. A tool may have moved the
// offset and kept its metadata.
func (s Stamp) Watermark(offset int64) int64 { return s.timeAt(watermarkEntry, offset) }

// WithInputTime adds the event time of the input's latest record, or -1.
func (s Stamp) WithInputTime(time int64) Stamp { return s.with(inputTimeEntry, ID{}, uint64(time)) }

// InputTime is like Watermark, for the argument of WithInputTime.
func (s Stamp) InputTime(offset int64) int64 { return s.timeAt(inputTimeEntry, offset) }

// WithCaughtUp adds the time from which the retention of a table's unread tombstones counts.
func (s Stamp) WithCaughtUp(time int64) Stamp { return s.with(caughtUpEntry, ID{}, uint64(time)) }

// CaughtUp is like Watermark, for the argument of WithCaughtUp.
func (s Stamp) CaughtUp(offset int64) int64 { return s.timeAt(caughtUpEntry, offset) }

// WithTombstoneMillis adds the retention that counts from the time of WithCaughtUp.
func (s Stamp) WithTombstoneMillis(millis int64) Stamp {
	return s.with(retentionEntry, ID{}, uint64(millis))
}

// TombstoneMillis is like Watermark, for the argument of WithTombstoneMillis.
func (s Stamp) TombstoneMillis(offset int64) int64 { return s.timeAt(retentionEntry, offset) }

// WithHeld adds the lowest time of the records that the task holds back from a repartition topic.
func (s Stamp) WithHeld(topic string, time int64) Stamp {
	return s.with(heldEntry+topic, ID{}, uint64(time))
}

// Held returns the argument of WithHeld, or -1.
func (s Stamp) Held(topic string) int64 { return s.timeAt(heldEntry+topic, s.Position()) }

func (s Stamp) timeAt(name string, offset int64) int64 {
	value, _, found := s.entry(name, ID{})
	if !found || offset != s.Position() {
		return -1
	}
	return int64(value)
}

// IsOf reports whether a subtopology with this hash wrote the stamp, under any log.
func (s Stamp) IsOf(hash string) bool {
	value, found, _ := s.entry(deploymentEntry, ID{})
	return found && uint32(value) == checksum([]byte(hash))
}

// WithFacts completes a stamp with what the task needs to know after a restore.
func (s Stamp) WithFacts(facts []byte) Stamp {
	return append(s.with(factsEntry, ID{}, uint64(len(facts))), facts...)
}

// Facts returns the argument of WithFacts, or nothing.
func (s Stamp) Facts() []byte {
	length, _, _ := s.entry(factsEntry, ID{})
	if length > uint64(len(s)) {
		return nil
	}
	return s[len(s)-int(length):]
}

func (s Stamp) with(name string, id ID, value uint64) Stamp {
	s = binary.BigEndian.AppendUint32(slices.Clip(s), checksum([]byte(name)))
	s = binary.BigEndian.AppendUint32(s, checksum(id[:]))
	return binary.BigEndian.AppendUint64(s, value)
}

func (s Stamp) entry(name string, id ID) (value uint64, found, sameID bool) {
	for want := checksum([]byte(name)); len(s) >= entryBytes; s = s[entryBytes:] {
		if binary.BigEndian.Uint32(s) == want {
			return binary.BigEndian.Uint64(s[8:]), true, binary.BigEndian.Uint32(s[4:]) == checksum(id[:])
		}
	}
	return 0, false, false
}

func checksum(data []byte) uint32 { return crc32.ChecksumIEEE(data) }
