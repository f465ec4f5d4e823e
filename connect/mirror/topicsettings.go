package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
)

// topicSettings copies the settings that source topics override, and their retention.
type topicSettings struct {
	*link
	schedule
	exclude      patterns
	defaultsFrom string
	// synced holds what wanted returned at each source topic's last successful synchronization.
	synced map[string]map[string]string
	// admitted holds the source topics that have passed admitRetention.
	admitted map[string]bool
	// restamped holds the target topics that have been logged as replacing timestamps.
	restamped map[string]bool
}

func newTopicSettings(l *link) topicSettings {
	return topicSettings{link: l, schedule: newSchedule(l.task.Config, "sync.topic.configs"),
		exclude:      patternsOf(l.task.Config, "config.properties.exclude"),
		defaultsFrom: l.task.Config.String("use.defaults.from"),
		admitted:     map[string]bool{},
		synced:       map[string]map[string]string{}}
}

// copied returns those of the settings that are not excluded.
func (t *topicSettings) copied(settings map[string]string) map[string]string {
	values := map[string]string{}
	for name, value := range settings {
		// Kafka rejects Odradek's own settings, and a copy is not the state of a service in the target.
		isOwn := name == statetopic.Setting || name == config.CompressedBatchValidation
		local := isOwn || strings.HasPrefix(name, timestampSettings)
		if !local && !t.exclude.match(name) {
			values[name] = value
		}
	}
	return values
}

// wanted returns the settings that the mirror of a source topic should have.
func (t *topicSettings) wanted(source describedSettings) map[string]string {
	switch t.defaultsFrom {
	case "source":
		return t.copied(source.All)
	case "target":
		return t.copied(source.Overrides)
	}
	return t.copied(inherited(source))
}

func (t *topicSettings) createTarget(ctx context.Context, topic kadm.TopicDetail) error {
	described := t.source.Describe(ctx, []string{topic.Topic})[topic.Topic]
	if described.Err != nil {
		return undescribed(described.Err, t.names.target(topic.Topic))
	}
	t.synced[topic.Topic] = t.copied(inherited(described))
	if t.defaultsFrom == "target" {
		t.synced[topic.Topic] = t.wanted(described)
	}
	settings := map[string]*string{timestampType: new("CreateTime")}
	for name, value := range t.synced[topic.Topic] {
		if !isDefaultSizeLimit(name, described) { // admitRetention raises a smaller default
			settings[name] = &value
		}
	}
	if t.defaultsFrom == "source" {
		t.next = time.Time{} // only the created topic shows which of the defaults differ
	}
	switch err := t.target.CreateTopic(ctx, t.names.target(topic.Topic), len(topic.Partitions),
		t.task.Config.Int("replication.factor"), settings); {
	case errors.Is(err, kerr.InvalidConfig):
		return fmt.Errorf("%w; append the setting to config.properties.exclude=%s", err,
			t.task.Config.String("config.properties.exclude"))
	case errors.Is(err, kerr.InvalidReplicationFactor):
		return fmt.Errorf("%w; lower replication.factor", err)
	case err != nil:
		return fmt.Errorf("%w; correct that, or add %s to topics.exclude", err, topic.Topic)
	}
	return nil
}

// sync updates the mirrors of the topics whose settings have changed. A setting that cannot be
// copied is logged and retried, and does not hold up records. It skips the topics that replaced
// returns: the retention of a recreated topic must not delete the copies of its predecessor.
func (t *topicSettings) sync(ctx context.Context, replaced func() map[string]error) error {
	ctx, cancel := withAdminTimeout(ctx, t.task)
	defer cancel()
	if err := t.listTopics(ctx); err != nil {
		return err
	}
	sources, targets := t.source.Topics, t.target.Topics
	maps.DeleteFunc(t.synced, func(name string, _ map[string]string) bool {
		return !sources.Has(name)
	})
	var topics []string
	stopped := replaced()
	for name := range sources {
		if t.names.selects(name) && owns(t.task, name, 0) && targets.Has(t.names.target(name)) &&
			stopped[name] == nil {
			topics = append(topics, name)
		}
	}
	// If a topic may be mirrored in both directions and its settings differ, it is unknown which side
	// is newer. In that case, copy settings only after this task has seen them change in the source.
	bidirectional := t.mayBeBidirectional()
	var failures error
	for name, described := range t.source.Describe(ctx, topics) {
		wanted, err := t.wanted(described), described.Err
		previous, known := t.synced[name]
		if err == nil && (known && !maps.Equal(previous, wanted) || !known && !bidirectional) {
			err = t.alterTarget(ctx, t.names.target(name), previous, described)
		} else if err == nil && !known {
			t.reportDifferences(ctx, name, described)
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("topic %s: %w", name, err))
		} else {
			t.synced[name] = wanted
		}
	}
	if failures != nil && !errors.Is(ctx.Err(), context.Canceled) {
		t.task.Logger.Warn("cannot copy topic settings; check the ACLs, or add the setting to "+
			"config.properties.exclude", "error", failures)
	}
	return nil
}

// reportDifferences logs a topic whose mirror has another value for an override of either.
func (t *topicSettings) reportDifferences(
	ctx context.Context, topic string, source describedSettings,
) {
	name := t.names.target(topic)
	target := t.target.Describe(ctx, []string{name})[name]
	overrides, current := t.copied(source.Overrides), t.copied(target.Overrides)
	maps.DeleteFunc(overrides, func(name, value string) bool { return target.All[name] == value })
	maps.DeleteFunc(current, func(name, value string) bool { return source.All[name] == value })
	if target.Err == nil && len(overrides)+len(current) > 0 {
		t.task.Logger.Warn("the settings of a topic differ, and are not copied because either side may "+
			"be newer; alter the outdated topic", "topic", topic, "source", overrides, "target", current)
	}
}

func (t *topicSettings) alterTarget(
	ctx context.Context, topic string, previous map[string]string, source describedSettings,
) error {
	current := t.target.Describe(ctx, []string{topic})[topic]
	if current.Err != nil {
		return current.Err
	}
	var changes []kadm.AlterConfig
	wanted := t.wanted(source)
	for name, value := range wanted {
		if isRetention(name) && !t.follows(name, previous, source, current) {
			continue
		}
		_, overridden := source.Overrides[name]
		effective, known := current.All[name]
		if known && effective != value || overridden && current.Overrides[name] != value {
			changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
		}
	}
	for name := range t.copied(current.Overrides) {
		if _, kept := wanted[name]; !kept {
			changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
		}
	}
	return t.target.Alter(ctx, topic, changes)
}
