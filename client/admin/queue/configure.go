package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

// ErrTopicNotFound means that a topic cannot be added because it does not exist.
var ErrTopicNotFound = errors.New("the topic does not exist")

// deadLetterHeaderBytes is a generous size for the headers that a broker adds to a dead letter.
const deadLetterHeaderBytes = 4096

// Spec is the desired state of a queue. Whatever it omits is left unchanged.
type Spec struct {
	Name string
	// MustExist makes Plan fail instead of creating the queue or one of Topics.
	MustExist bool
	// Topics are added to the queue, and created if necessary.
	Topics []string
	// Partitions and Replicas apply to new topics; -1 selects the broker's default. A new
	// dead-letter topic has one partition.
	Partitions int32
	Replicas   int16
	// From determines the start offset of the partitions that have none.
	From admin.ResetRule
	// FromText is a human-readable form of From, for use in Change.Effects.
	FromText string
	// Configs are group configs. A nil value restores the broker's default. An empty DeadLetterTopic
	// or a Backoff of 0 turns the feature off, and keeps WithDefaults from turning it on again.
	Configs map[string]*string

	// defaultTopic is set if WithDefaults has chosen the dead-letter topic.
	defaultTopic bool
}

// Change is a validated step towards a Spec.
type Change struct {
	// Effects are imperative phrases, such as "create topic jobs".
	Effects []string
	// Apply makes the change.
	Apply func(context.Context) error
}

// planner holds the state of a call to Plan.
type planner struct {
	*Client
	Spec
	changes []Change
}

// Plan validates a Spec with the brokers and returns the changes that it requires, to be applied in
// order. It changes nothing. After a partial failure, a new plan contains the remaining changes.
func (c *Client) Plan(ctx context.Context, spec Spec) ([]Change, error) {
	p := &planner{Client: c, Spec: spec}
	group, err := c.group(ctx, spec.Name)
	if errors.Is(err, ErrNotFound) && !spec.MustExist {
		err = c.checkNewName(ctx, spec.Name)
	}
	if err != nil {
		return nil, err
	}
	offsets, err := c.startOffsets(ctx, spec.Name)
	if err != nil {
		return nil, err
	}
	current, err := c.Settings(ctx, spec.Name)
	if err != nil {
		return nil, err
	}
	configs, err := p.changedConfigs(current)
	if err != nil {
		return nil, err
	}
	if err := c.alterConfigs(ctx, spec.Name, configs, true); err != nil {
		return nil, err
	}
	if err := p.planDeadLetters(ctx, current[DeadLetterTopic].Value, offsets); err != nil {
		if spec.defaultTopic {
			err = fmt.Errorf("%w: %w", ErrDefaultTopic, err)
		}
		return nil, err
	}
	p.planConfigs(configs)
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(spec.Topics))) {
		// Skip a topic that is already in the queue. Partitions that were added to it later start
		// according to share.auto.offset.reset.
		if len(offsets[topic]) > 0 {
			continue
		}
		op := "add topic " + topic + " to queue " + spec.Name
		if _, err := c.topic(ctx, topic); spec.MustExist && errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil, fmt.Errorf("%s: %w", op, ErrTopicNotFound)
		}
		if err := requireIdle(op, group); err != nil {
			return nil, err
		}
		if _, err := p.planTopic(ctx, topic, spec.Partitions, nil); err != nil {
			return nil, err
		}
		effect := "set the start offsets of topic " + topic
		if spec.From.Kind != admin.ResetToEarliest {
			effect += " to " + spec.FromText
		}
		p.add(effect, func(ctx context.Context) error {
			return retry(ctx, func() error { return c.initialize(ctx, spec.Name, topic, spec.From) })
		})
	}
	return p.changes, nil
}

func (p *planner) add(description string, apply func(context.Context) error) {
	p.changes = append(p.changes, Change{[]string{description}, apply})
}

// namesDeadLetterTopic reports whether the Spec sets a dead-letter topic.
func (s Spec) namesDeadLetterTopic() bool {
	topic := s.Configs[DeadLetterTopic]
	return topic != nil && *topic != ""
}

// checkNewName returns an error if the name is reserved or belongs to another type of group.
func (c *Client) checkNewName(ctx context.Context, name string) error {
	if strings.HasSuffix(name, progressSuffix) {
		return fmt.Errorf("queue names that end in %s are reserved", progressSuffix)
	}
	// GroupType can miss a group whose broker is down. In that case the conflict is detected later, by
	// the coordinator, when the plan's last change is applied.
	if kind := admin.GroupType(ctx, c.kafka, name); kind != "" && kind != "share" {
		return fmt.Errorf("%s is already the name of a %s group; choose another name", name, kind)
	}
	return nil
}

// changedConfigs returns the requested and implied configs that differ from the current ones.
func (p *planner) changedConfigs(current map[string]Config) (map[string]*string, error) {
	wanted := map[string]*string{}
	if len(p.Spec.Topics) > 0 && !current[autoOffsetReset].Explicit {
		wanted[autoOffsetReset] = new("earliest")
	}
	if p.namesDeadLetterTopic() && !current[copyRecord].Explicit {
		wanted[copyRecord] = new("true")
	}
	maps.Copy(wanted, p.Configs)
	for _, feature := range []struct{ key, name, off string }{
		{DeadLetterTopic, "dead letters", ""}, {Backoff, "redelivery backoff", "0"},
	} {
		if _, supported := current[feature.key]; supported {
			continue
		}
		if value := wanted[feature.key]; value != nil && *value != feature.off {
			return nil, fmt.Errorf("the broker does not support %s: it has no group config %s",
				feature.name, feature.key)
		}
		delete(wanted, feature.key)
	}
	maps.DeleteFunc(wanted, func(key string, value *string) bool {
		if value == nil {
			return !current[key].Explicit
		}
		return current[key] == Config{Value: *value, Explicit: true}
	})
	return wanted, nil
}

func (p *planner) planConfigs(configs map[string]*string) {
	if len(configs) == 0 {
		return
	}
	var effects []string
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		effect := "set " + key + "=" + *cmp.Or(configs[key], new("(default)"))
		if key == autoOffsetReset && p.From.Kind != admin.ResetToEarliest {
			effect += " (only for partitions that are added later)"
		}
		effects = append(effects, effect)
	}
	p.changes = append(p.changes, Change{effects, func(ctx context.Context) error {
		return p.alterConfigs(ctx, p.Name, configs, false)
	}})
}

// planTopic plans the creation of a topic unless it exists.
func (p *planner) planTopic(
	ctx context.Context, topic string, partitions int32, configs map[string]*string,
) (exists bool, err error) {
	if _, err := p.topic(ctx, topic); !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return true, err
	}
	op := "create topic " + topic
	p.add(op, func(ctx context.Context) error {
		created, err := p.adm.CreateTopic(ctx, partitions, p.Replicas, configs, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil // created by a retry or a concurrent run
		}
		return wrapDetail(op, err, created.ErrMessage)
	})
	validated, err := p.adm.ValidateCreateTopics(ctx, partitions, p.Replicas, configs, topic)
	if errors.Is(validated[topic].Err, kerr.TopicAlreadyExists) {
		return false, nil
	}
	return false, wrapDetail(op, cmp.Or(err, validated[topic].Err), validated[topic].ErrMessage)
}

// planDeadLetters plans to create the dead-letter topic, or to prepare an existing
// topic. current is the queue's present dead-letter topic, which applies unless the Spec changes
// it.
func (p *planner) planDeadLetters(
	ctx context.Context, current string, offsets kadm.ShareOffsets,
) error {
	topic := current
	if value, changed := p.Configs[DeadLetterTopic]; changed {
		topic = *cmp.Or(value, new(""))
	}
	if topic == "" {
		return nil
	}
	if slices.Contains(p.Spec.Topics, topic) || len(offsets[topic]) > 0 {
		return fmt.Errorf("queue %s cannot consume its own dead-letter topic %s", p.Name, topic)
	}
	if p.namesDeadLetterTopic() {
		if err := p.checkKafka(ctx, p.Name, topic, p.nameProblem); err != nil {
			return err
		}
	}
	exists, err := p.planTopic(ctx, topic, 1, p.deadLetterConfigs(ctx, offsets))
	if err != nil || !exists {
		return err
	}
	configs, err := p.adm.DescribeTopicConfigs(ctx, topic)
	if err != nil {
		return wrap("describe the configs of topic "+topic, err)
	}
	if configValue(configs, deadLetterOptIn) != "true" {
		if p.defaultTopic {
			return fmt.Errorf("topic %s exists and does not have %s=true", topic, deadLetterOptIn)
		}
		op := "enable dead letters on topic " + topic
		if err := p.planTopicConfig(ctx, op, topic, deadLetterOptIn, "true"); err != nil {
			return err
		}
	}
	if p.MustExist && !p.namesDeadLetterTopic() {
		return nil // an unrelated change must not need AlterConfigs on the topic
	}
	for _, key := range []string{"retention.bytes", "retention.ms"} {
		if limit := findConfig(configs, key); limit.Explicit || limit.Value == "-1" {
			continue
		}
		op := fmt.Sprintf("set %s=-1 on topic %s, so that dead letters do not expire", key, topic)
		if err := p.planTopicConfig(ctx, op, topic, key, "-1"); err != nil {
			return err
		}
	}
	return nil
}

// deadLetterConfigs returns the configs of a new dead-letter topic. It keeps its records, and takes
// the largest job of the queue's topics, whose dead letter would otherwise have no copy.
func (p *planner) deadLetterConfigs(
	ctx context.Context, offsets kadm.ShareOffsets,
) map[string]*string {
	const bytesMaxKey = "max.message.bytes"
	configs := map[string]*string{deadLetterOptIn: new("true"), "cleanup.policy": new("delete"),
		"retention.ms": new("-1"), "retention.bytes": new("-1")}
	topics := slices.AppendSeq(slices.Clone(p.Spec.Topics), maps.Keys(offsets))
	sources, _ := p.adm.DescribeTopicConfigs(ctx, topics...) // a new or denied topic has no configs
	// Never go below Kafka's default, which a topic without a limit of its own may have.
	largest := 1 << 20
	for _, source := range sources {
		limit := findConfig(kadm.ResourceConfigs{source}, bytesMaxKey)
		if bytes, _ := strconv.Atoi(limit.Value); limit.Explicit && bytes > largest {
			largest = bytes
			configs[bytesMaxKey] = new(strconv.Itoa(min(bytes+deadLetterHeaderBytes, math.MaxInt32)))
		}
	}
	return configs
}

// planTopicConfig plans to set a config of an existing topic.
func (p *planner) planTopicConfig(ctx context.Context, op, topic, key, value string) error {
	change := []kadm.AlterConfig{{Name: key, Value: &value}}
	result := func(responses kadm.AlterConfigsResponses, err error) error {
		if err != nil || len(responses) != 1 {
			return wrap(op, cmp.Or(err, admin.ErrMissingResult))
		}
		return wrapDetail(op, responses[0].Err, responses[0].ErrMessage)
	}
	p.add(op, func(ctx context.Context) error {
		return result(p.adm.AlterTopicConfigs(ctx, change, topic))
	})
	return result(p.adm.ValidateAlterTopicConfigs(ctx, change, topic))
}

// PlanDelete checks that a queue can be deleted, and returns the configs that Delete would unset.
func (c *Client) PlanDelete(ctx context.Context, name string) (map[string]*string, error) {
	group, err := c.group(ctx, name)
	err = cmp.Or(err, requireIdle("delete queue "+name, group),
		admin.CheckGroupDeletion(name, group.AuthorizedOperations))
	if progress, unknown := c.group(ctx, name+progressSuffix); err == nil && unknown == nil {
		err = admin.CheckGroupDeletion(name+progressSuffix, progress.AuthorizedOperations)
	}
	if err != nil {
		return nil, err
	}
	configs, err := c.Settings(ctx, name)
	if err != nil {
		return nil, err
	}
	defaults := map[string]*string{}
	for key, config := range configs {
		if config.Explicit {
			defaults[key] = nil
		}
	}
	return defaults, c.alterConfigs(ctx, name, defaults, true)
}

// Delete deletes an idle queue's delivery state, configs and redrive progress, but not its topics.
func (c *Client) Delete(ctx context.Context, name string) error {
	op := "delete queue " + name
	defaults, err := c.PlanDelete(ctx, name)
	if err != nil {
		return err
	}
	if err := c.deleteCommits(ctx, name); err != nil {
		return wrap(op, err)
	}
	groups := []string{name}
	if _, err := c.group(ctx, name+progressSuffix); err == nil {
		groups = append(groups, name+progressSuffix)
	}
	for i, group := range groups {
		if err := retry(ctx, func() error {
			deleted, err := c.adm.DeleteGroup(ctx, group)
			return cmp.Or(err, deleted.Err)
		}); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return admin.PartialIf(i > 0, wrap(op, err))
		}
	}
	return admin.PartialIf(true, c.alterConfigs(ctx, name, defaults, false))
}
