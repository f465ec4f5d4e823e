package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// timestampType is never copied: only CreateTime preserves the source's timestamps.
const timestampType = "message.timestamp.type"

// topicSettings copies the settings that source topics override.
type topicSettings struct {
	*link
	schedule
	exclude patterns
	// synced holds each source topic's overrides as of its last successful synchronization.
	synced map[string]map[string]string
}

func newTopicSettings(l *link) topicSettings {
	return topicSettings{link: l, schedule: newSchedule(l.task.Config, "sync.topic.configs"),
		exclude: patternsOf(l.task.Config, "config.properties.exclude"),
		synced:  map[string]map[string]string{}}
}

func (t *topicSettings) overrides(described kadm.ResourceConfig) map[string]string {
	values := map[string]string{}
	for _, c := range described.Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil &&
			c.Key != timestampType && !t.exclude.match(c.Key) {
			values[c.Key] = *c.Value
		}
	}
	return values
}

func (t *topicSettings) describe(
	ctx context.Context, c *cluster, topic string,
) (map[string]string, error) {
	all, err := c.admin.DescribeTopicConfigs(ctx, topic)
	described, missing := all.On(topic, nil)
	if err = cmp.Or(err, missing, described.Err); err != nil {
		return nil, fmt.Errorf("describe the settings of topic %s: %w", topic, err)
	}
	return t.overrides(described), nil
}

func (t *topicSettings) createTarget(ctx context.Context, topic kadm.TopicDetail) error {
	overrides, err := t.describe(ctx, t.source, topic.Topic)
	if err != nil {
		return err
	}
	settings := map[string]*string{timestampType: new("CreateTime")}
	for name, value := range overrides {
		settings[name] = &value
	}
	t.synced[topic.Topic] = overrides
	err = t.target.createTopic(ctx, t.names.target(topic.Topic), len(topic.Partitions),
		t.task.Config.Int("replication.factor"), settings)
	if errors.Is(err, kerr.InvalidConfig) {
		return fmt.Errorf("%w; add the setting to config.properties.exclude", err)
	}
	return err
}

// sync updates the mirrors of the topics whose settings have changed. A setting that cannot be
// copied is logged and retried, and does not hold up records.
func (t *topicSettings) sync(ctx context.Context) error {
	ctx, cancel := withAdminTimeout(ctx, t.task)
	defer cancel()
	sources, targets, err := t.listTopics(ctx)
	if err != nil {
		return err
	}
	maps.DeleteFunc(t.synced, func(name string, _ map[string]string) bool {
		return !sources.Has(name)
	})
	var topics []string
	for name := range sources {
		if t.names.selects(name) && owns(t.task, name, 0) && targets.Has(t.names.target(name)) {
			topics = append(topics, name)
		}
	}
	// If a topic may be mirrored in both directions and its settings differ, it is unknown which side
	// is newer. In that case, copy settings only after this task has seen them change in the source.
	bidirectional := t.names.identity && sources.Has(mapTopic)
	all, failures := t.source.admin.DescribeTopicConfigs(ctx, topics...)
	for _, described := range all {
		wanted, err := t.overrides(described), described.Err
		previous, known := t.synced[described.Name]
		if err == nil && (known && !maps.Equal(previous, wanted) || !known && !bidirectional) {
			err = t.alterTarget(ctx, t.names.target(described.Name), wanted)
		}
		if failures = errors.Join(failures, err); err == nil {
			t.synced[described.Name] = wanted
		}
	}
	if failures != nil && !errors.Is(ctx.Err(), context.Canceled) {
		t.task.Logger.Warn("cannot copy topic settings; check the ACLs, or add the setting to "+
			"config.properties.exclude", "error", failures)
	}
	return nil
}

func (t *topicSettings) alterTarget(
	ctx context.Context, topic string, wanted map[string]string,
) error {
	current, err := t.describe(ctx, t.target, topic)
	if err != nil || maps.Equal(current, wanted) {
		return err
	}
	var changes []kadm.AlterConfig
	for name, value := range wanted {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
		delete(current, name)
	}
	for name := range current {
		changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
	}
	all, err := t.target.admin.AlterTopicConfigs(ctx, changes, topic)
	altered, missing := all.On(topic, nil)
	if err = cmp.Or(err, missing, altered.Err); err != nil {
		return fmt.Errorf("alter topic %s: %w %s", topic, err, altered.ErrMessage)
	}
	return nil
}
