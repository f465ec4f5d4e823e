package config

import "odradek/core/assert"

// Names of a consumer group's settings. Source: Kafka 4.4, GroupConfig; KIP-848.
const (
	GroupAssignmentIntervalMs = "consumer.assignment.interval.ms"
	GroupHeartbeatIntervalMs  = "consumer.heartbeat.interval.ms"
	GroupSessionTimeoutMs     = "consumer.session.timeout.ms"
)

//tidy:allow package-variable a read-only table
var groupDefinitions = byName(consumerGroupDefinitions[:], shareGroupDefinitions(),
	redeliveryDefinitions(), streamsGroupDefinitions())

//tidy:allow package-variable a read-only table
var consumerGroupDefinitions = [...]Definition{
	{Name: GroupAssignmentIntervalMs, Type: Int, Default: "1000", check: least(0),
		Synonyms: synonymOf(ConsumerAssignmentIntervalMs),
		Doc: "The minimum interval in milliseconds between target assignments of the group, so" +
			" that members joining together cause one rebalance. 0 computes an assignment after every" +
			" change."},
	{Name: GroupHeartbeatIntervalMs, Type: Int, Default: "5000", check: least(1),
		Synonyms: synonymOf(ConsumerHeartbeatIntervalMs),
		Doc: "The heartbeat interval in milliseconds for members of the group. It must be less" +
			" than consumer.session.timeout.ms."},
	{Name: GroupSessionTimeoutMs, Type: Int, Default: "45000", check: least(1),
		Synonyms: synonymOf(ConsumerSessionTimeoutMs),
		Doc: "The session timeout in milliseconds. A member that sends no heartbeat for this long" +
			" is removed from the group."},
}

// Group returns the definition of a group setting, and whether it exists.
func Group(name string) (definition *Definition, ok bool) {
	return find(groupDefinitions, name)
}

// Groups returns all group setting definitions, sorted by name. The caller must not modify them.
func Groups() []Definition { return groupDefinitions }

// WhyNoGroupSetting returns the error message for an unknown group setting.
func WhyNoGroupSetting(name string) string {
	return "Unknown group config name: " + name
}

// GroupConfig holds the membership settings of one consumer, share or streams group.
type GroupConfig struct {
	// All three values are within the node's bounds. HeartbeatIntervalMs is less than
	// SessionTimeoutMs, unless the bounds have changed since the group's settings were validated.
	SessionTimeoutMs     int64
	HeartbeatIntervalMs  int64
	AssignmentIntervalMs int64
}

// GroupConfig returns a consumer group's effective settings, given its overrides or Nothing. As in
// Kafka, values are clamped to the node's bounds.
func (l Layers) GroupConfig(group Overrides) GroupConfig {
	return GroupConfig{
		SessionTimeoutMs:     l.groupNumber(group, GroupSessionTimeoutMs),
		HeartbeatIntervalMs:  l.groupNumber(group, GroupHeartbeatIntervalMs),
		AssignmentIntervalMs: l.groupNumber(group, GroupAssignmentIntervalMs),
	}
}

// GroupValue returns a group setting in canonical form, without clamping. The name must be one of
// Groups.
func (l Layers) GroupValue(group Overrides, name string) string {
	definition, known := Group(name)
	assert.That(known, "the group setting is defined")
	return l.OwnValue(group, definition)
}

// CheckGroup validates a group's overrides, individually and together. The error is an
// *InvalidValue with Kafka's message. Source: Kafka, GroupConfig.validate.
func (l Layers) CheckGroup(group Overrides) error {
	for i := range groupDefinitions {
		if value, ok := group.Get(groupDefinitions[i].Name); ok {
			if _, err := groupDefinitions[i].Canonical(value); err != nil {
				return err
			}
		}
	}
	return l.checkGroupBounds(group)
}
