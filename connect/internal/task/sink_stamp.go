package task

import (
	"encoding/binary"
	"encoding/hex"
	"strings"

	"odradek/connect"
)

const (
	// stampDigits encode 2 bits each. They are JSON's white space, which a sink can ignore after its
	// metadata.
	stampDigits = " \t\r\n"
	stampBytes  = 16 + 8 + 1
	// notStarted replaces stamp.delivered in the starting offsets of auto.offset.reset=latest.
	notStarted = -2
	// altered replaces it in an offset that an operator has set; see AlteredMetadata.
	altered = -3
)

// stamp is what the worker appends to a sink's offset metadata, in stampDigits:
//
//	| topicID: 16 bytes | delivered: 8 | truncated: 1 |
//
// Brokers store offsets by topic name, so a late commit can apply to a recreated topic. An offset
// that another tool or an older worker has committed has no stamp.
type stamp struct {
	// topicID is an earlier ID of a restored topic while the offset is stale; see extension.IsStale.
	topicID [16]byte
	// delivered is the offset after the last record that the target has had, or NoOffset. Only
	// transaction markers and skipped records lie between it and a higher committed offset. The
	// committed offset is lower while a restored target catches up.
	delivered int64
	// truncated means that the offset was once past the end of the log, which may have grown since.
	truncated bool
}

// encode returns the metadata to commit. Metadata that contains the topic ID stays as it is: its
// sink compares the ID, and workers that know no stamps can still read it.
func (s stamp) encode(metadata string) string {
	raw := append(binary.BigEndian.AppendUint64(s.topicID[:], uint64(s.delivered)), 0)
	if s.truncated {
		raw[stampBytes-1] = 1
	} else if strings.Contains(metadata, hex.EncodeToString(s.topicID[:])) {
		return metadata
	}
	return metadata + encodeDigits(raw)
}

// decodeStamp splits committed metadata. Without a stamp, the topic ID is zero.
func decodeStamp(committed string) (s stamp, metadata string) {
	metadata, raw := cutDigits(committed, stampBytes)
	if raw == nil {
		return stamp{delivered: connect.NoOffset}, committed
	}
	s = stamp{[16]byte(raw), int64(binary.BigEndian.Uint64(raw[16:])), raw[stampBytes-1] == 1}
	return s, metadata
}

func encodeDigits(raw []byte) string {
	digits := make([]byte, 4*len(raw))
	for i := range digits {
		digits[i] = stampDigits[raw[i/4]>>(i%4*2)&3]
	}
	return string(digits)
}

// cutDigits decodes size bytes from the end of text. raw is nil if it has too few stampDigits.
func cutDigits(text string, size int) (before string, raw []byte) {
	start := len(text) - 4*size
	if start < len(strings.TrimRight(text, stampDigits)) {
		return text, nil
	}
	raw = make([]byte, size)
	for i, digit := range text[start:] {
		raw[i/4] |= byte(strings.IndexRune(stampDigits, digit)) << (i % 4 * 2)
	}
	return text[:start], raw
}
