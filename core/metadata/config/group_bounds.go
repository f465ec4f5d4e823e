package config

import "fmt"

// groupBounds maps group settings to the node settings that hold their lower and upper bounds, in
// Kafka's order of validation. low or high is empty if there is no such bound.
//
//tidy:allow package-variable a read-only table
var groupBounds = [...]struct{ name, low, high string }{
	{GroupHeartbeatIntervalMs, ConsumerMinHeartbeatIntervalMs, ConsumerMaxHeartbeatIntervalMs},
	{GroupSessionTimeoutMs, ConsumerMinSessionTimeoutMs, ConsumerMaxSessionTimeoutMs},
	{GroupAssignmentIntervalMs, ConsumerMinAssignmentIntervalMs, ConsumerMaxAssignmentIntervalMs},
	{GroupShareHeartbeatIntervalMs, shareMinHeartbeatIntervalMs, shareMaxHeartbeatIntervalMs},
	{GroupShareSessionTimeoutMs, shareMinSessionTimeoutMs, shareMaxSessionTimeoutMs},
	{GroupShareRecordLockDurationMs, shareMinRecordLockDurationMs, shareMaxRecordLockDurationMs},
	{GroupShareDeliveryCountLimit, shareMinDeliveryCountLimit, shareMaxDeliveryCountLimit},
	{GroupShareRecordLocks, shareMinRecordLocks, shareMaxRecordLocks},
	{GroupShareAssignmentIntervalMs, shareMinAssignmentIntervalMs, shareMaxAssignmentIntervalMs},
	{GroupStreamsHeartbeatIntervalMs, streamsMinHeartbeatIntervalMs, streamsMaxHeartbeatIntervalMs},
	{GroupStreamsSessionTimeoutMs, streamsMinSessionTimeoutMs, streamsMaxSessionTimeoutMs},
	{GroupStreamsStandbyReplicas, "", streamsMaxStandbyReplicas},
	{GroupStreamsAssignmentIntervalMs, streamsMinAssignmentIntervalMs, streamsMaxAssignmentIntervalMs},
	{GroupStreamsTaskOffsetIntervalMs, streamsMinTaskOffsetIntervalMs, ""},
	{GroupStreamsWarmupReplicas, "", streamsMaxWarmupReplicas},
}

// The relations between two settings, as error messages name them.
const (
	notLess    = "greater than or equal to"
	notGreater = "less than or equal to"
	less       = "less than"
	greater    = "greater than"
)

// constraint requires a relation between two numeric settings.
type constraint struct{ name, relation, other string }

// checkConstraints returns an *InvalidValue for the first violated constraint. It skips a
// constraint that lacks a setting, which stands for a missing bound.
func checkConstraints(constraints []constraint, valueOf func(name string) string) error {
	for _, c := range constraints {
		if c.name == "" || c.other == "" {
			continue
		}
		a, b := number(valueOf(c.name)), number(valueOf(c.other))
		if c.relation == notLess && a < b || c.relation == notGreater && a > b ||
			c.relation == less && a >= b || c.relation == greater && a <= b {
			return &InvalidValue{Name: c.name, Value: valueOf(c.name), Whole: true,
				Problem: c.name + " must be " + c.relation + " " + c.other}
		}
	}
	return nil
}

// checkGroupDefaults validates the node's defaults for groups against its bounds.
func (l Layers) checkGroupDefaults() error {
	var constraints []constraint
	for _, b := range groupBounds {
		definition, _ := Group(b.name)
		name := definition.Synonyms[0].Name
		constraints = append(constraints, constraint{b.high, notLess, b.low},
			constraint{name, notLess, b.low}, constraint{name, notGreater, b.high})
	}
	constraints = append(constraints,
		constraint{ConsumerHeartbeatIntervalMs, less, ConsumerSessionTimeoutMs},
		constraint{ShareHeartbeatIntervalMs, less, ShareSessionTimeoutMs},
		constraint{StreamsHeartbeatIntervalMs, less, StreamsSessionTimeoutMs},
		constraint{ShareMaxSessions, notLess, ShareMaxSize})
	return checkConstraints(constraints, l.brokerText)
}

// checkGroupBounds validates a group's overrides against the node's bounds and each other.
func (l Layers) checkGroupBounds(group Overrides) error {
	for _, b := range groupBounds {
		if _, set := group.Get(b.name); !set {
			continue
		}
		if value := l.GroupValue(group, b.name); number(value) != l.groupNumber(group, b.name) {
			return &InvalidValue{Name: b.name, Value: value, Whole: true,
				Problem: b.name + " must be " + l.describeBounds(b.low, b.high)}
		}
	}
	constraints := []constraint{{GroupSessionTimeoutMs, greater, GroupHeartbeatIntervalMs},
		{GroupShareSessionTimeoutMs, greater, GroupShareHeartbeatIntervalMs},
		{GroupStreamsSessionTimeoutMs, greater, GroupStreamsHeartbeatIntervalMs}}
	if _, set := group.Get(GroupShareBackoffMaxMs); set {
		constraints = append(constraints,
			constraint{GroupShareBackoffMaxMs, notLess, GroupShareBackoffMs})
	}
	return checkConstraints(constraints, func(name string) string {
		return l.GroupValue(group, name)
	})
}

// describeBounds states the values of two node settings in Kafka's words. One name may be empty.
func (l Layers) describeBounds(low, high string) string {
	switch {
	case low == "":
		return notGreater + " " + l.brokerText(high)
	case high == "":
		return notLess + " " + l.brokerText(low)
	}
	return fmt.Sprintf("in the range %s to %s inclusive.", l.brokerText(low), l.brokerText(high))
}

// groupNumber returns a group's numeric setting, clamped to the node's bounds.
func (l Layers) groupNumber(group Overrides, name string) int64 {
	value := number(l.GroupValue(group, name))
	for _, b := range groupBounds {
		if b.name != name {
			continue
		}
		if b.low != "" {
			value = max(value, l.brokerNumber(b.low))
		}
		if b.high != "" {
			value = min(value, l.brokerNumber(b.high))
		}
	}
	return value
}
