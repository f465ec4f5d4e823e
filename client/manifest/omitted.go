package manifest

import (
	"encoding/json"
	"maps"
	"slices"
)

// omissionsMax keeps a record within a broker's default size limit.
const omissionsMax = 1000

// Omission is an output or the topic of a global table for which a commit had no space. Its record
// is in the Log, like that of an Incident, and precedes the commit.
type Omission struct {
	Topic string `json:"topic"`
	ID    uint32 `json:"id"` // the CRC-32 of the topic ID
}

type omissionsRecord struct {
	Omitted []Omission `json:"omitted"`
}

// RecordOmissions appends the omissions that the log is not known to have.
func (l *Log) RecordOmissions(all []Omission) error {
	for chunk := range slices.Chunk(all, omissionsMax) {
		var record omissionsRecord
		for _, o := range chunk {
			if !slices.Contains(l.omitted[o.Topic], o.ID) && !slices.Contains(record.Omitted, o) {
				record.Omitted = append(record.Omitted, o)
			}
		}
		if len(record.Omitted) == 0 {
			continue
		}
		value, _ := json.Marshal(record) // marshalling strings and numbers cannot fail
		if _, err := l.write(value, l.Gateway.Now()); err != nil {
			return err
		}
		l.addOmissions(value)
	}
	return nil
}

// OmittedTopics returns the sorted topics of the omissions up to the last Refresh.
func (l *Log) OmittedTopics() ([]string, error) {
	if err := l.readSkipped(); err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(l.omitted)), nil
}

// IsOmitted reports whether a topic has an omission. It may miss one until OmittedTopics is called.
func (l *Log) IsOmitted(topic string, id ID) bool {
	ids := l.omitted[topic]
	return len(ids) > 0 && slices.Contains(ids, checksum(id[:]))
}

// addOmissions ignores the values of other records.
func (l *Log) addOmissions(value []byte) {
	var record omissionsRecord
	if json.Unmarshal(value, &record) != nil {
		return
	}
	if l.omitted == nil {
		l.omitted = map[string][]uint32{}
	}
	for _, o := range record.Omitted {
		if !slices.Contains(l.omitted[o.Topic], o.ID) {
			l.omitted[o.Topic] = append(l.omitted[o.Topic], o.ID)
		}
	}
}
