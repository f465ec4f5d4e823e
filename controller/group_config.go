package controller

import (
	"strings"
	"unicode/utf8"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// checkGroupConfig validates a group's settings. The group need not exist yet. Source: Kafka,
// ControllerConfigurationValidator.
func (a *alteration) checkGroupConfig(result *image.Config) *fault {
	name := a.resource.Name
	switch {
	case name == "":
		return faultf(kafka.ErrInvalidRequest, "Default group resources are not allowed.")
	case len(name) > configValueBytesMax || !utf8.ValidString(name):
		return faultf(kafka.ErrInvalidRequest, "The group name must be valid UTF-8 of at most %d bytes.",
			configValueBytesMax)
	}
	// Check only the keys that the request sets. A log directory from a newer Kafka version may hold
	// settings that are unknown here.
	for _, entry := range a.records {
		change := entry.(*record.ConfigRecord)
		if change.Value == nil {
			continue
		}
		if _, known := config.Group(change.Name); !known {
			return faultf(kafka.ErrInvalidConfig, "%s", config.WhyNoGroupSetting(change.Name))
		}
		if len(*change.Value) > configValueBytesMax {
			return faultf(kafka.ErrInvalidConfig, "The value of %s is longer than %d bytes",
				change.Name, configValueBytesMax)
		}
		if change.Name == config.GroupDeadLetterTopic {
			topic := a.view.Layers().GroupValue(result, change.Name)
			if problem := a.checkDeadLetterTopic(topic); problem != nil {
				return problem
			}
		}
	}
	if err := a.view.Layers().CheckGroup(result); err != nil {
		return invalidConfig(err)
	}
	isNew := len(a.view.Image.Config(a.resource).Entries()) == 0 && len(a.records) > 0
	if isNew && a.budget.take(a.view.Image, a.resource.Name) {
		return faultf(kafka.ErrPolicyViolation,
			"The limit of %d groups with configuration overrides has been reached.",
			configuredGroupsMax)
	}
	return nil
}

// checkDeadLetterTopic validates a group's dead-letter topic, which may be empty. Brokers write to
// it as themselves. Unlike in Kafka, the user who chooses it must therefore be allowed to write.
func (a *alteration) checkDeadLetterTopic(topic string) *fault {
	const setting = config.GroupDeadLetterTopic
	if topic == "" {
		return nil
	}
	if problem := a.view.CheckDeadLetterName(topic); problem != "" {
		return faultf(kafka.ErrInvalidConfig, "%s: %s", setting, problem)
	}
	previous := a.view.Layers().GroupValue(a.view.Image.Config(a.resource), setting)
	if topic != previous && !a.view.Allows(a.caller, acl.Write, acl.Topic)(topic) {
		return faultf(kafka.ErrTopicAuthorizationFailed, "Setting %s requires WRITE on topic %s.",
			setting, topic)
	}
	return nil
}

// CheckDeadLetterName returns why a dead-letter topic name is invalid, or "" if it is valid.
func (v View) CheckDeadLetterName(topic string) string {
	prefix, _, _ := v.Layers().BrokerValue(config.DeadLetterTopicPrefix)
	switch {
	case strings.HasPrefix(topic, "__"):
		return "DLQ topic name must not start with '__'"
	case !strings.HasPrefix(topic, prefix):
		return "DLQ topic name must start with '" + prefix + "' (" + config.DeadLetterTopicPrefix + ")"
	}
	return CheckTopicName(topic)
}

// groupBudget counts the groups that a request gives overrides, and the size of their names.
type groupBudget struct {
	groups int
	bytes  int
	// subscriptions counts the existing client metrics subscriptions plus those that the request adds.
	subscriptions int
}

// take counts one more group, and reports whether that exceeds a limit.
func (b *groupBudget) take(img *image.Image, name string) (tooMany bool) {
	b.groups++
	b.bytes += len(name)
	usage := img.Usage()
	return usage.Groups+b.groups > configuredGroupsMax ||
		usage.GroupNameBytes+b.bytes > configuredNamesBytesMax
}
