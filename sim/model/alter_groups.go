package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/order"
)

// GroupSettings holds the config overrides of one group. The group need not exist.
type GroupSettings struct {
	Group    string
	Settings Settings
}

// groupOverrides returns a group's config overrides.
func (k *Kafka) groupOverrides(name string) Settings {
	for _, own := range k.GroupSettings {
		if own.Group == name {
			return own.Settings
		}
	}
	return nil
}

// groupNumber returns a numeric group setting: the group's override clamped to the broker's bounds,
// or else the broker's value.
func (k *Kafka) groupNumber(group, name string) int32 {
	number := k.Broker.number("group." + name)
	if text, is := valueIn(k.groupOverrides(group), name); is {
		number, _ = strconv.ParseInt(text, 10, 64) // already validated
		number = min(max(number, k.bound(name, "min")), k.bound(name, "max"))
	}
	return int32(number)
}

// bound returns the broker's "min" or "max" bound for a group setting.
func (k *Kafka) bound(name, which string) int64 {
	return k.Broker.number(boundName(name, which))
}

func boundName(name, which string) string {
	protocol, rest, _ := strings.Cut(name, ".")
	return "group." + protocol + "." + which + "." + strings.TrimPrefix(rest, "num.")
}

// alterGroup changes the settings of a group.
func (a *alteration) alterGroup(name string, changes []change) *apiError {
	settings, err := a.applyChanges(a.groupOverrides(name), changes, config.Group, rejectNonList)
	switch {
	case err != nil:
		return err
	case name == "":
		return errorf(kafka.ErrInvalidRequest, "Default group resources are not allowed.")
	}
	for _, c := range changes { // report the first error in request order
		_, known := config.Group(c.name)
		value, isSet := valueIn(settings, c.name)
		if isSet && !known {
			return errorf(kafka.ErrInvalidConfig, "%s", config.WhyNoGroupSetting(c.name))
		}
		if c.name == config.GroupDeadLetterTopic {
			if err := a.validateDeadLetterName(strings.TrimSpace(value)); err != nil {
				return err
			}
		}
	}
	if err := a.validateGroupSettings(name, settings); err != nil || a.validateOnly {
		return err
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

// validateGroupSettings rejects invalid values, values outside the broker's bounds, and a session
// timeout that does not exceed the heartbeat interval.
func (k *Kafka) validateGroupSettings(group string, settings Settings) *apiError {
	const code = kafka.ErrInvalidConfig
	for _, s := range settings {
		definition, _ := config.Group(s.Name)
		if _, err := definition.Canonical(s.Value); err != nil {
			return errorf(code, "%v", err)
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
		_, hasMin := config.Broker(boundName(name, "min"))
		_, hasMax := config.Broker(boundName(name, "max"))
		switch {
		case (!hasMin || value(name) >= k.bound(name, "min")) &&
			(!hasMax || value(name) <= k.bound(name, "max")):
		case !hasMax:
			return errorf(code, "%s must be greater than or equal to %d", name, k.bound(name, "min"))
		case !hasMin:
			return errorf(code, "%s must be less than or equal to %d", name, k.bound(name, "max"))
		default:
			return errorf(code, "%s must be in the range %d to %d inclusive.", name,
				k.bound(name, "min"), k.bound(name, "max"))
		}
	}
	for _, protocol := range []string{"consumer", "share", "streams"} {
		session, heartbeat := protocol+".session.timeout.ms", protocol+".heartbeat.interval.ms"
		if value(session) <= value(heartbeat) {
			return errorf(code, "%s must be greater than %s", session, heartbeat)
		}
	}
	const first, limit = config.GroupShareBackoffMs, config.GroupShareBackoffMaxMs
	_, hasFirst := valueIn(settings, first)
	if _, hasLimit := valueIn(settings, limit); hasFirst && hasLimit && value(limit) < value(first) {
		return errorf(code, "%s must be greater than or equal to %s", limit, first)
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
		config.GroupStreamsAssignmentIntervalMs, config.GroupStreamsTaskOffsetIntervalMs,
		config.GroupStreamsWarmupReplicas}
}

// validateDeadLetterName rejects a dead-letter topic name that does not start with "dlq.", the
// prefix required by default. Apache Kafka checks the prefix only when it writes a dead letter.
func (k *Kafka) validateDeadLetterName(topic string) *apiError {
	if topic == "" || k.Broker.Apache || strings.HasPrefix(topic, "dlq.") {
		return nil
	}
	return errorf(kafka.ErrInvalidConfig, "%s: DLQ topic name must start with 'dlq.' (%s)",
		config.GroupDeadLetterTopic, config.DeadLetterTopicPrefix)
}
