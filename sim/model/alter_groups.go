package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/order"
)

// GroupSettings are those that were set for one group, which need not be there.
type GroupSettings struct {
	Group    string
	Settings Settings
}

// ofOneGroup are the settings that a group has of its own.
func (k *Kafka) ofOneGroup(name string) Settings {
	for _, own := range k.GroupSettings {
		if own.Group == name {
			return own.Settings
		}
	}
	return nil
}

// groupNumber is a group's setting, in milliseconds: its own, within the broker's bounds, or the
// broker's.
func (k *Kafka) groupNumber(group, name string) int32 {
	number := k.Broker.number("group." + name)
	if text, is := valueIn(k.ofOneGroup(group), name); is {
		number, _ = strconv.ParseInt(text, 10, 64) // it was checked
		number = min(max(number, k.bound(name, "min")), k.bound(name, "max"))
	}
	return int32(number)
}

// bound is the least or the most that a group may have.
func (k *Kafka) bound(name, which string) int64 {
	return k.Broker.number(boundName(name, which))
}

func boundName(name, which string) string {
	protocol, rest, _ := strings.Cut(name, ".")
	return "group." + protocol + "." + which + "." + strings.TrimPrefix(rest, "num.")
}

// alterGroup changes the settings of a group.
func (a *alteration) alterGroup(name string, changes []change) *refusal {
	settings, why := a.changed(a.ofOneGroup(name), changes, config.Group, refuseNoList)
	switch {
	case why != nil:
		return why
	case name == "":
		return refuse(kafka.ErrInvalidRequest, "Default group resources are not allowed.")
	}
	for _, c := range changes { // in the order of the request
		_, known := config.Group(c.name)
		value, isSet := valueIn(settings, c.name)
		if isSet && !known {
			return refuse(kafka.ErrInvalidConfig, "%s", config.WhyNoGroupSetting(c.name))
		}
		if c.name == config.GroupDeadLetterTopic {
			if why := refuseDeadLetterName(strings.TrimSpace(value)); why != nil {
				return why
			}
		}
	}
	if why := a.refuseGroupSettings(name, settings); why != nil || a.validateOnly {
		return why
	}
	a.GroupSettings = slices.DeleteFunc(a.GroupSettings,
		func(own GroupSettings) bool { return own.Group == name })
	if len(settings) > 0 && a.Owns(name) {
		a.GroupSettings = append(a.GroupSettings, GroupSettings{name, settings})
		order.Sort(a.GroupSettings,
			func(x, y GroupSettings) int { return strings.Compare(x.Group, y.Group) })
	}
	return nil
}

// refuseGroupSettings says why a group cannot have its settings: a value that is none, one out of
// the broker's bounds, or a session that is over before the next heartbeat.
func (k *Kafka) refuseGroupSettings(group string, settings Settings) *refusal {
	const code = kafka.ErrInvalidConfig
	for _, s := range settings {
		definition, _ := config.Group(s.Name)
		if _, err := definition.Canonical(s.Value); err != nil {
			return refuse(code, "%v", err)
		}
	}
	value := func(name string) int64 {
		if text, is := valueIn(settings, name); is {
			number, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
			return number
		}
		return k.Broker.number("group." + name)
	}
	for _, name := range boundedGroupSettings() {
		switch {
		case name != config.GroupStreamsStandbyReplicas && value(name) < k.bound(name, "min"):
			return refuse(code, "%s must be greater than or equal to %s", name, boundName(name, "min"))
		case value(name) > k.bound(name, "max"):
			return refuse(code, "%s must be less than or equal to %s", name, boundName(name, "max"))
		}
	}
	for _, protocol := range []string{"consumer", "share", "streams"} {
		session, heartbeat := protocol+".session.timeout.ms", protocol+".heartbeat.interval.ms"
		if value(session) <= value(heartbeat) {
			return refuse(code, "%s must be greater than %s", session, heartbeat)
		}
	}
	const first, limit = config.GroupShareBackoffMs, config.GroupShareBackoffMaxMs
	_, hasFirst := valueIn(settings, first)
	if _, hasLimit := valueIn(settings, limit); hasFirst && hasLimit && value(limit) < value(first) {
		return refuse(code, "%s must be greater than or equal to %s", limit, first)
	}
	return nil
}

// boundedGroupSettings returns the settings with broker-level bounds, in the order of validation.
func boundedGroupSettings() []string {
	return []string{config.GroupHeartbeatIntervalMs, config.GroupSessionTimeoutMs,
		config.GroupAssignmentIntervalMs, config.GroupShareHeartbeatIntervalMs,
		config.GroupShareSessionTimeoutMs, config.GroupShareRecordLockDurationMs,
		config.GroupShareDeliveryCountLimit, config.GroupShareRecordLocks,
		config.GroupShareAssignmentIntervalMs, config.GroupStreamsHeartbeatIntervalMs,
		config.GroupStreamsSessionTimeoutMs, config.GroupStreamsStandbyReplicas,
		config.GroupStreamsAssignmentIntervalMs}
}

// refuseDeadLetterName rejects a dead-letter topic that lacks the default prefix.
func refuseDeadLetterName(topic string) *refusal {
	if topic == "" || strings.HasPrefix(topic, "dlq.") {
		return nil
	}
	return refuse(kafka.ErrInvalidConfig, "%s: DLQ topic name must start with 'dlq.' (%s)",
		config.GroupDeadLetterTopic, config.DeadLetterTopicPrefix)
}
