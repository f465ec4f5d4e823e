package task

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"odradek/connect"
)

const stampPrefix = "odradek1"

// stamp is what the worker commits before a sink's offset metadata:
//
//	odradek1 TOPIC_ID DELIVERED TRUNCATED METADATA
//
// Brokers store offsets by topic name, so a late commit can apply to a recreated topic. An offset
// that an operator or an older worker has committed has no stamp.
type stamp struct {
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
	id := hex.EncodeToString(s.topicID[:])
	if !s.truncated && strings.Contains(metadata, id) {
		return metadata
	}
	return fmt.Sprintf("%s %s %d %t %s", stampPrefix, id, s.delivered, s.truncated, metadata)
}

// decodeStamp splits committed metadata. Without a stamp, the topic ID is zero.
func decodeStamp(committed string) (s stamp, metadata string) {
	none := stamp{delivered: connect.NoOffset}
	fields := strings.SplitN(committed, " ", 5)
	if len(fields) < 5 || fields[0] != stampPrefix {
		return none, committed
	}
	id, badID := hex.DecodeString(fields[1])
	delivered, badOffset := strconv.ParseInt(fields[2], 10, 64)
	if badID != nil || badOffset != nil || len(id) != len(s.topicID) {
		return none, committed
	}
	return stamp{[16]byte(id), delivered, fields[3] == "true"}, fields[4]
}
