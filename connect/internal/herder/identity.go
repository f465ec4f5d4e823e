package herder

import (
	"encoding/hex"
	"fmt"

	"odradek/client/gateway"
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
	if _, err := v.describeRestores(); err != nil {
		return err
	}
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
	report, err := v.describeRestores()
	if err != nil {
		return err
	}
	ids := map[string]topicID{}
	for i, name := range v.Topics() {
		ids[name] = report.Topics[i].ID
	}
	if err := v.checkKnown(ids); err != nil {
		return err
	}
	switch known := v.history.configs; {
	case known != topicID{} && !v.history.precedes(report):
		if known != ids[v.ConfigTopic] {
			return fmt.Errorf("topic %q %w", v.ConfigTopic, errConfigsLost)
		}
	case known != topicID{} && v.reader != nil:
		v.close()
		return fmt.Errorf("topic %q was restored, and will be read again", v.ConfigTopic)
	default:
		v.history = history{configs: ids[v.ConfigTopic], generation: report.Generation}
		v.rehearsal = report.Rehearsal && len(report.Topics[0].Ancestors) > 0
	}
	v.topicIDs = ids
	v.hasStore = report.HasStore
	v.restoredEnd = 0
	if ancestors := report.Topics[0].Ancestors; len(ancestors) > 0 {
		v.restoredEnd = ancestors[len(ancestors)-1].End(0)
	}
	return nil
}

// checkMarker fails unless a marker that ends at an offset was written to the topic that the view
// has read. Producers find topics by name, so they also reach one in an empty or restored cluster.
func (v *view) checkMarker(end int64) error {
	if end <= v.configOffset {
		return v.discard()
	}
	return v.checkCurrent()
}

// checkCurrent fails if a cluster that can be restored no longer has the view's config topic.
func (v *view) checkCurrent() error {
	if !v.hasStore {
		return nil
	}
	report, err := v.describeRestores()
	if err == nil && report.Topics[0].ID != v.history.configs {
		return v.discard()
	}
	return err
}

// discard closes an outdated view, and returns a retriable error.
func (v *view) discard() error {
	v.close()
	return fmt.Errorf("topic %q was replaced, and will be read again", v.ConfigTopic)
}

// checkKnown fails if an ID is missing for another reason than a broker without topic IDs.
func (v *view) checkKnown(ids map[string]topicID) error {
	for _, name := range v.Topics() {
		if ids[name] != (topicID{}) {
			continue
		}
		topics, err := v.gateway.DescribeTopics([]string{name})
		if err != nil {
			return err
		}
		if topics[0].Partitions == 0 || topics[0].ID != ids[name] {
			return fmt.Errorf("a broker does not know topic %q yet", name)
		}
	}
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
