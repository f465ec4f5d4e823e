package controller

import (
	"fmt"
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// checkTieredTopic validates the tiered storage settings that a topic would have with the given
// overrides. Source: Kafka, LogConfig.validateTopicLogConfigValues. Unlike Kafka, it accepts a
// compacted topic, unless the topic may already have records that are only in remote storage.
// Applications keep their state in compacted topics, so a restore needs them.
func (v View) checkTieredTopic(name string, overrides *image.Config,
	next *config.TopicConfig) *fault {
	const code = kafka.ErrInvalidConfig
	wasTiered := config.IsTiered(v.Image.Config(image.TopicResource(name)))
	switch {
	case !next.Remote.Enabled && wasTiered && !next.Remote.DeleteOnDisable:
		return faultf(code, "It is invalid to disable remote storage without deleting remote data."+
			" If you want to keep the remote data and turn to read only, please set"+
			" `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote"+
			" storage and delete all remote data, please set"+
			" `remote.storage.enable=false,remote.log.delete.on.disable=true`.")
	case !next.Remote.Enabled:
		return nil
	case !v.Layers().Remote().Enabled:
		return faultf(code, "Tiered Storage functionality is disabled in the broker. Topic cannot be"+
			" configured with remote log storage.")
	case next.CleanupCompact && IsInternal(name):
		return faultf(code, "Remote log storage only supports topics with cleanup.policy=delete or"+
			" cleanup.policy being an empty list.")
	case next.CleanupCompact && wasTiered && !v.TopicConfig(name).CleanupCompact:
		return faultf(code, "Cannot enable compaction for the tiered topic %s: records that are only"+
			" in remote storage cannot be compacted. Copy the records to a compacted topic instead.", name)
	}
	limits := retentionLimits(v.Layers(), overrides)
	for _, limit := range limits {
		if err := limit.check(""); err != nil {
			return invalidConfig(err)
		}
	}
	before := retentionLimits(v.Layers(), v.Image.Config(image.TopicResource(name)))
	for i, limit := range limits { // a broker default may have caused a conflict earlier
		if err := limit.checkLag(""); err != nil && (!wasTiered || limit != before[i]) {
			return invalidConfig(err)
		}
	}
	for _, limit := range limits {
		if next.Remote.CopyDisabled && limit.local != -2 && limit.local != limit.total {
			return faultf(code, "When `remote.log.copy.disable` is set to true, the `local.%s` and `%[1]s`"+
				" must be set to the identical value because there will be no more logs copied to the"+
				" remote storage.", limit.name)
		}
	}
	if wasTiered || IsInternal(name) {
		return nil
	}
	return v.checkNodesSupportTiering()
}

// checkTieredDefaults validates a change of a broker resource that leads to the layers next. It
// does not reject a conflict that existed before. Source: Kafka, DynamicLogConfig.
func (v View) checkTieredDefaults(resource image.Resource, next config.Layers) *fault {
	before := v.Layers()
	if !before.Remote().Enabled {
		return nil
	}
	if resource.Name != "" {
		before.Broker = v.Image.Config(resource)
	}
	old := retentionLimits(before, config.Nothing{})
	for i, limit := range retentionLimits(next, config.Nothing{}) {
		err := limit.check("log.")
		if err == nil || limit.total == old[i].total && limit.local == old[i].local {
			err = limit.checkLag("log.")
		}
		if err != nil && limit != old[i] {
			return faultf(kafka.ErrInvalidRequest, "%v", err)
		}
	}
	if resource.Name == "" { // a per-broker value on this node must not hide the change
		before.Broker, next.Broker = config.Nothing{}, config.Nothing{}
	}
	if before.TopicConfig(config.Nothing{}).CleanupCompact ||
		!next.TopicConfig(config.Nothing{}).CleanupCompact {
		return nil
	}
	for topic := range v.Image.Topics() {
		_, own := v.Image.Config(image.TopicResource(topic.Name)).Get(config.CleanupPolicy)
		if !own && v.IsTiered(topic.Name) {
			return faultf(kafka.ErrInvalidRequest, "The tiered topic %s uses the default cleanup policy"+
				" and cannot be compacted. Set its cleanup.policy first.", topic.Name)
		}
	}
	return nil
}

// retentionLimit is a topic's total retention, local retention and copy lag in one unit. local may
// be -2.
type retentionLimit struct {
	// name and lagName are the topic settings of the total retention and of the copy lag.
	name, lagName     string
	total, local, lag int64
}

func retentionLimits(layers config.Layers, overrides config.Overrides) [2]retentionLimit {
	limit := func(total, local, lag string) retentionLimit {
		l := retentionLimit{name: total, lagName: lag}
		l.total, _ = strconv.ParseInt(layers.TopicValue(overrides, total), 10, 64) // canonical
		l.local, _ = strconv.ParseInt(layers.TopicValue(overrides, local), 10, 64)
		l.lag, _ = strconv.ParseInt(layers.TopicValue(overrides, lag), 10, 64)
		return l
	}
	return [...]retentionLimit{
		limit(config.RetentionBytes, config.LocalRetentionBytes, config.RemoteCopyLagBytes),
		limit(config.RetentionMs, config.LocalRetentionMs, config.RemoteCopyLagMs)}
}

// check rejects a local retention above the total. prefix starts the settings' names.
func (l retentionLimit) check(prefix string) error {
	invalid := &config.InvalidValue{Name: prefix + "local." + l.name, Value: fmt.Sprint(l.local)}
	switch {
	case l.total < 0 || l.local != -1 && l.local <= l.total:
		return nil
	case l.local == -1:
		invalid.Problem = fmt.Sprintf("Value must not be -1 as %s value is set as %d.", prefix+l.name,
			l.total)
	default:
		invalid.Problem = fmt.Sprintf("Value must not be more than %s property value: %d",
			prefix+l.name, l.total)
	}
	return invalid
}

// checkLag rejects a copy lag above the local retention. prefix starts the settings' names.
func (l retentionLimit) checkLag(prefix string) error {
	local := l.local
	if local == -2 {
		local = l.total
	}
	if local < 0 || l.lag <= local {
		return nil
	}
	return &config.InvalidValue{Name: prefix + l.lagName, Value: fmt.Sprint(l.lag),
		Problem: fmt.Sprintf("Value must not exceed %slocal.%s (effective value: %d)", prefix, l.name,
			local)}
}
