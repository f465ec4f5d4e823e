package offsets

import (
	"encoding/json"
	"reflect"

	"odradek/client/gateway"
)

// Place names the group and the topics of other workers or runs.
type Place struct {
	Group       string `json:"group,omitempty"`
	ConfigTopic string `json:"configs,omitempty"`
	OffsetTopic string `json:"offsets,omitempty"`
	StatusTopic string `json:"status,omitempty"`
	Foreground  bool   `json:"run,omitempty"`
}

// custody is a connector's record of where its offsets are. The zero Place means this topic, even
// if it has no offsets, as after a reset.
type custody struct {
	Place
	recorded bool
}

// destination is a connector's record of the topics to which its offsets apply.
type destination struct {
	Digest string `json:"digest"`
}

const custodyField, destinationField = "odradek.custody", "odradek.destination"

// noteKey returns the key of a record about a connector's offsets. Other readers ignore it, because
// no connector has an empty name.
func noteKey(field, connector string) []byte {
	key, _ := encodeKey("", map[string]any{field: connector}) // strings always encode
	return key
}

func (s *Snapshot) addNote(at location, r gateway.Record) {
	switch at {
	case location{0, string(noteKey(custodyField, s.connector))}:
		s.custody.recorded = json.Unmarshal(r.Value, &s.custody.Place) == nil
	case location{0, string(noteKey(destinationField, s.connector))}:
		_ = json.Unmarshal(r.Value, &s.destination) // a malformed one counts as unknown
	case location{0, string(noteKey(deploymentField, s.connector))}:
		_ = json.Unmarshal(r.Value, &s.deployment) // likewise
	default:
		s.addLedgerNote(at, r)
	}
}

// EncodeDestination returns the record, without a timestamp, that sets Snapshot.Destination.
func EncodeDestination(topic, connector, digest string) (gateway.TopicPartition, gateway.Record) {
	value, _ := json.Marshal(destination{digest}) // strings always encode
	return gateway.TopicPartition{Topic: topic},
		gateway.Record{Key: noteKey(destinationField, connector), Value: value}
}

// Destination identifies the topics that the source last wrote to. It is empty if unknown.
func (s *Snapshot) Destination() string { return s.destination.Digest }

// EncodeCustody returns the record, without a timestamp, which states that the offsets have moved
// to a place, or with the zero Place, that they are in this topic.
func (s *Snapshot) EncodeCustody(place Place) (gateway.TopicPartition, gateway.Record) {
	value, _ := json.Marshal(place) // strings and booleans always encode
	return gateway.TopicPartition{Topic: s.topic},
		gateway.Record{Key: noteKey(custodyField, s.connector), Value: value}
}

// Held reports whether this topic determines the connector's position.
func (s *Snapshot) Held() bool { return len(s.entries) > 0 || s.custody == custody{recorded: true} }

// MovedTo returns the place to which the offsets have moved.
func (s *Snapshot) MovedTo() (Place, bool) {
	return s.custody.Place, s.custody.recorded && !s.Held()
}

// Supersedes reports whether s has a different offset for a source partition of other, and was
// written after all of other's offsets.
func (s *Snapshot) Supersedes(other *Snapshot) bool {
	var latest, latestDifferent int64
	for key, theirs := range other.entries {
		latest = max(latest, theirs.timestamp)
		if e, ok := s.entries[key]; ok && !reflect.DeepEqual(e.source.Offset, theirs.source.Offset) {
			latestDifferent = max(latestDifferent, e.timestamp)
		}
	}
	return latestDifferent > latest
}
