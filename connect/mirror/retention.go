package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/metadata/config"
)

// A target topic must keep what its source keeps, even if the source has that from its brokers'
// defaults. A new topic gets the source's values. An existing topic that keeps more may have the
// only copy of old records, so a default shortens its retention only if it had the previous one.

// retentionLimits has the settings that limit what a cleanup policy keeps, with that policy.
var retentionLimits = map[string]string{
	config.RetentionMs:        config.CleanupDelete,
	config.RetentionBytes:     config.CleanupDelete,
	config.DeleteRetentionMs:  config.CleanupCompact,
	config.MinCompactionLagMs: config.CleanupCompact,
}

func retentionSettings() []string {
	return append(slices.Collect(maps.Keys(retentionLimits)), config.CleanupPolicy)
}

func isRetention(name string) bool {
	return name == config.CleanupPolicy || retentionLimits[name] != ""
}

// inherited returns the settings that a topic's mirror gets, unless use.defaults.from is set.
func inherited(source describedSettings) map[string]string {
	values := maps.Clone(source.Overrides)
	tiered := source.All[config.RemoteStorageEnable] == "true"
	for name, value := range source.All {
		// Without its local limit, a long retention would fill the target's disks. -2 is no limit.
		isLocalLimit := tiered && strings.HasPrefix(name, "local.retention.") && value != "-2"
		if isRetention(name) || isLocalLimit {
			values[name] = value
		}
	}
	return values
}

// keepsLess reports whether a value of a retention setting removes records that another keeps.
func keepsLess(name, value, other string) bool {
	if name == config.CleanupPolicy {
		return addsPolicy(config.CleanupDelete, value, other) ||
			addsPolicy(config.CleanupCompact, value, other)
	}
	limit, err := strconv.ParseInt(value, 10, 64)
	otherLimit, otherErr := strconv.ParseInt(other, 10, 64)
	if err != nil || otherErr != nil || limit < 0 {
		return false
	}
	return otherLimit < 0 || limit < otherLimit
}

func addsPolicy(policy, list, other string) bool {
	return strings.Contains(list, policy) && !strings.Contains(other, policy)
}

// replacesCompaction reports whether a value of a setting makes a compacted topic delete instead.
func replacesCompaction(name, value, current string) bool {
	return name == config.CleanupPolicy && addsPolicy(config.CleanupDelete, value, current) &&
		addsPolicy(config.CleanupCompact, current, value)
}

// admitRetention makes the mirrors of topics keep at least what their sources keep. It returns an
// error for each topic that must not be copied now.
func (t *topicSettings) admitRetention(
	ctx context.Context, topics []string, sources map[string]describedSettings,
) map[string]error {
	if !t.schedule.enabled || t.defaultsFrom == "target" {
		return nil
	}
	targets := t.target.Describe(ctx, t.names.targets(topics), retentionSettings()...)
	problems := map[string]error{}
	for _, topic := range topics {
		if t.admitted[topic] && t.mayBeBidirectional() {
			continue // a shorter retention in the target is now a change that the opposite mirror copies
		}
		name := t.names.target(topic)
		source, target := sources[topic], targets[name]
		var err error
		switch {
		case errors.Is(source.Err, kerr.TopicAuthorizationFailed):
			err = undescribed(source.Err, name)
		case errors.Is(target.Err, kerr.TopicAuthorizationFailed): // createTarget has needed no more
		case source.Err == nil && target.Err == nil:
			err = t.extendRetention(ctx, name, source, target)
		case !t.admitted[topic]:
			err = fmt.Errorf("describe the retention of the topic and of %s: %w", name,
				errors.Join(source.Err, target.Err))
		}
		t.admitted[topic] = err == nil
		if err != nil {
			problems[topic] = err
		}
	}
	return problems
}

func undescribed(cause error, target string) error {
	return fmt.Errorf("describe the source topic's settings: %w; grant DescribeConfigs on it, or "+
		"create topic %s in the target and set sync.topic.configs.enabled=false", cause, target)
}

func (t *topicSettings) extendRetention(
	ctx context.Context, topic string, source, target describedSettings,
) error {
	var changes []kadm.AlterConfig
	var commands []string
	var deletes bool
	for name, value := range t.copied(source.All) {
		inEffect := strings.Contains(source.All[config.CleanupPolicy], retentionLimits[name])
		if !isRetention(name) || !inEffect || !keepsLess(name, target.All[name], value) {
			continue
		}
		if source.Overrides[name] != "" && target.Overrides[name] != "" && t.mayBeBidirectional() {
			continue // either side may be newer
		}
		deletes = deletes || replacesCompaction(name, value, target.All[name])
		changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
		commands = append(commands, "--config "+name+"="+value)
	}
	err := errors.New("it is compacted, and the source's policy would delete its old records")
	if !deletes {
		err = t.target.Alter(ctx, topic, changes)
	}
	if err == nil {
		return nil
	}
	slices.Sort(commands)
	return fmt.Errorf("the target topic %s would lose copies that the source keeps: %w; run "+
		"`odradek topics alter %[1]s %[3]s` in the target, or append these settings to "+
		"config.properties.exclude=%s", topic, err, strings.Join(commands, " "),
		t.task.Config.String("config.properties.exclude"))
}

// follows reports whether synchronization gives a target topic the source's value of a retention
// setting. previous is nil if the task has not synchronized the topic before.
func (t *topicSettings) follows(
	name string, previous map[string]string, source, target describedSettings,
) bool {
	value := source.All[name]
	// In a chain, an override may be a default that the preceding mirror has inherited.
	chosen := source.Overrides[name] != "" && !t.source.Topics.Has(mapTopic)
	switch {
	case t.defaultsFrom == "target":
		return true
	case t.mayBeBidirectional() && (value == previous[name] || value == target.All[name]):
		return false // the value may have come from the target, whose own default must stay in force
	case replacesCompaction(name, value, target.All[name]): // admitRetention stops the topic
		return target.All[name] == previous[name]
	case chosen || t.defaultsFrom == "source" || !keepsLess(name, value, target.All[name]):
		return true
	}
	return target.All[name] == previous[name] && !isDefaultSizeLimit(name, source)
}

// isDefaultSizeLimit reports whether a setting is a limit in bytes from the source's defaults. The
// target keeps a larger one, because copies are larger than compressed originals.
func isDefaultSizeLimit(name string, source describedSettings) bool {
	return name == config.RetentionBytes && source.Overrides[name] == "" && source.All[name] != "-1"
}
