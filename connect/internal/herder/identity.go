package herder

import (
	"encoding/hex"
	"fmt"

	"odradek/internal/client/gateway"
)

// errConfigsLost ends a worker, whose epochs mean nothing in another topic.
const errConfigsLost gateway.PermanentError = "was deleted, and with it all connectors' configs; " +
	"start this process again and, on a worker, create the connectors again"

// topicID is a topic ID, stored in hexadecimal. Zero means unknown.
type topicID [16]byte

// MarshalText implements encoding.TextMarshaler.
func (id topicID) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, id[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *topicID) UnmarshalText(text []byte) error {
	decoded, err := hex.AppendDecode(nil, text)
	copy(id[:], decoded)
	return err
}

// identity identifies a topic.
type identity struct {
	Name string  `json:"name"`
	ID   topicID `json:"id"`
}

// identify creates the missing internal topics, and updates v.topicIDs.
func (v *view) identify() error {
	if err := v.createTopics(v.gateway); err != nil {
		return err
	}
	// ListOffsets waits until new topics have leaders.
	var partitions []gateway.TopicPartition
	for _, name := range v.Topics() {
		partitions = append(partitions, gateway.TopicPartition{Topic: name})
	}
	if _, err := v.gateway.ListOffsets(gateway.LogStartOffset, partitions); err != nil {
		return err
	}
	topics, err := v.gateway.DescribeTopics(v.Topics())
	if err != nil {
		return err
	}
	ids := map[string]topicID{}
	for _, t := range topics {
		if ids[t.Name] = t.ID; t.Partitions == 0 {
			return fmt.Errorf("a broker does not know topic %q yet", t.Name)
		}
	}
	if known := v.topicIDs[v.ConfigTopic]; known != (topicID{}) && known != ids[v.ConfigTopic] {
		return fmt.Errorf("topic %q %w", v.ConfigTopic, errConfigsLost)
	}
	v.topicIDs = ids
	return nil
}

// lacksOffsetTopic reports whether c is a source that has yet to record where its offsets are.
func (v *view) lacksOffsetTopic(c connector) bool {
	return c.Source && len(c.Slots) > 0 && c.OffsetTopic.Name == ""
}

// knownTopics returns the IDs that the topics had when the connector last used them.
func (v *view) knownTopics(c connector) map[string]topicID {
	known := map[string]topicID{}
	for k, s := range v.statusesOf(c.Name) {
		if k.Topic != "" && k.Epoch == c.TopicsEpoch {
			known[k.Topic] = s.TopicID
		}
	}
	known[v.OffsetTopic] = c.OffsetTopic.ID // differs too if the worker names another topic
	return known
}
