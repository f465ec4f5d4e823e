package herder

import (
	"fmt"
	"strconv"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
)

// ErrForeign means that a group or topic belongs to other software or to another group.
const ErrForeign gateway.PermanentError = "choose another group and other config and status " +
	"topics (--group, or group.id, config.storage.topic and status.storage.topic); they cannot " +
	"be shared with Java workers, or between workers and foreground runs. " +
	"Keep offset.storage.topic to continue from its offsets"

// segmentBytes is small, because the topics are read whole and only closed segments compact.
const segmentBytes = 4 << 20

// Layout names the group and the topics that workers share.
type Layout struct {
	Group                                 string
	ConfigTopic, OffsetTopic, StatusTopic string
	ReplicationFactor                     int16 // 0 selects one that suits the cluster
	// Foreground is set if the topics belong to herders with Config.Only. Other herders must not use
	// those topics.
	Foreground bool
}

// owner returns the value of the config topic's marker records, which names the topic's owner.
func (l Layout) owner() string {
	if l.Foreground {
		return "foreground runs of group " + strconv.Quote(l.Group)
	}
	return "workers of group " + strconv.Quote(l.Group)
}

// Topics returns the names of the internal topics.
func (l Layout) Topics() []string { return []string{l.ConfigTopic, l.StatusTopic, l.OffsetTopic} }

// KindOf returns what one of the internal topics holds.
func (l Layout) KindOf(topic string) statetopic.Kind {
	switch topic {
	case l.ConfigTopic:
		return statetopic.ConnectorConfigs
	case l.StatusTopic:
		return statetopic.ConnectorStatus
	}
	return statetopic.ConnectorOffsets
}

func (l Layout) configPartition() gateway.TopicPartition {
	return gateway.TopicPartition{Topic: l.ConfigTopic}
}

func (l Layout) statusPartition() gateway.TopicPartition {
	return gateway.TopicPartition{Topic: l.StatusTopic}
}

// transactionalID starts with the group. The rest can change between releases, so users need a
// prefixed ACL.
func (l Layout) transactionalID(connector string, index int) string {
	return l.Group + ":" + connector + ":" + strconv.Itoa(index)
}

// writerID returns the transactional ID that guards a connector's record in the config topic.
func (l Layout) writerID(connector string) string {
	if l.Foreground {
		return l.Group + ":" + connector + ":config"
	}
	return l.Group + ":configs"
}

// createTopics creates the missing topics, unless an existing one is unsuitable.
func (l Layout) createTopics(admin gateway.Admin) error {
	topics, err := admin.DescribeTopics(l.Topics())
	if err != nil {
		return err
	}
	var missing []gateway.TopicSpec
	for _, t := range topics {
		if t.Partitions > 1 && t.Name != l.OffsetTopic {
			return fmt.Errorf("topic %q has %d partitions instead of 1: %w",
				t.Name, t.Partitions, ErrForeign)
		}
		if t.Partitions == 0 {
			missing = append(missing, gateway.TopicSpec{
				Name: t.Name, Partitions: 1, State: l.KindOf(t.Name),
				Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"},
					{Name: "segment.bytes", Value: strconv.Itoa(segmentBytes)}}})
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return gateway.CreateReplicated(admin, missing, l.ReplicationFactor)
}
