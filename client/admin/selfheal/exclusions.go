package selfheal

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// exclusions is a setting that lists excluded objects.
type exclusions struct {
	setting, noun string
	of            func(*healing.Status) []string
}

var (
	excludedBrokers = exclusions{healingconfig.ExcludedBrokers, "broker",
		func(s *healing.Status) []string { return idTexts(s.ExcludedBrokers) }}
	drainedBrokers = exclusions{healingconfig.DrainedBrokers, "broker",
		func(s *healing.Status) []string { return idTexts(s.DrainedBrokers) }}
	excludedTopics = exclusions{healingconfig.ExcludedTopics, "topic",
		func(s *healing.Status) []string { return s.ExcludedTopics }}
)

// ExcludeBrokers prepares a change after which registered brokers receive no replicas.
func (h *Healer) ExcludeBrokers(ctx context.Context, ids []kafka.BrokerID) (Change, error) {
	registered := admin.RegisteredBrokers(ctx, h.Client).NodeIDs()
	for _, id := range ids {
		if !slices.Contains(registered, int32(id)) {
			return Change{}, fmt.Errorf("node %d is not a registered broker", id)
		}
	}
	return h.exclude(ctx, excludedBrokers, idTexts(ids), "exclude %s from receiving replicas")
}

// MarkDrained is like ExcludeBrokers, but the next balancing by an operator ends this exclusion.
func (h *Healer) MarkDrained(ctx context.Context, id kafka.BrokerID) (Change, error) {
	return h.exclude(ctx, drainedBrokers, []string{fmt.Sprint(id)},
		"exclude %s from receiving replicas")
}

// EndDrains prepares the reverse of MarkDrained.
func (h *Healer) EndDrains(ctx context.Context, ids []kafka.BrokerID) (Change, error) {
	return h.include(ctx, drainedBrokers, idTexts(ids), "end the drain of %s")
}

// IncludeBrokers prepares the reverse of both ExcludeBrokers and MarkDrained.
func (h *Healer) IncludeBrokers(ctx context.Context, ids []kafka.BrokerID) (Change, error) {
	const effect = "let %s receive replicas again"
	drained := admin.Without(ids, admin.Without(ids, h.Status.DrainedBrokers))
	others := admin.Without(ids, admin.Without(drained, h.Status.ExcludedBrokers))
	if len(others) == 0 {
		return h.EndDrains(ctx, drained)
	}
	first, err := h.include(ctx, excludedBrokers, idTexts(others), effect)
	if err != nil || len(drained) == 0 {
		return first, err
	}
	second, err := h.EndDrains(ctx, drained)
	apply := func(ctx context.Context) (string, error) {
		if _, err := first.Apply(ctx); err != nil {
			return "", err
		}
		if _, err := second.Apply(ctx); err != nil {
			return "", admin.PartialIf(true, err)
		}
		return "included " + excludedBrokers.name(idTexts(ids)), nil
	}
	return Change{Effects: slices.Concat(first.Effects, second.Effects), Apply: apply}, err
}

// ExcludeTopics prepares a change after which the controller never moves some topics. Each item is
// an existing topic, or a prefix followed by an asterisk.
func (h *Healer) ExcludeTopics(ctx context.Context, items []string) (Change, error) {
	metadata, err := admin.ReadMetadata(ctx, h.Client)
	if err != nil {
		return Change{}, err
	}
	var unmatched []string
	for _, item := range items {
		matches := func(topic string) bool { return healingconfig.ExcludesTopic([]string{item}, topic) }
		if !strings.Contains(item, "*") {
			if err := h.checkTopics(ctx, item); err != nil {
				return Change{}, err
			}
		} else if !slices.ContainsFunc(metadata.Topics.Names(), matches) {
			unmatched = append(unmatched, "affect only future topics for "+item+", which matches none")
		}
	}
	change, err := h.exclude(ctx, excludedTopics, items,
		"keep the controller from moving %s, even to replace a lost replica")
	change.Effects = append(change.Effects, unmatched...)
	return change, err
}

// IncludeTopics prepares the reverse of ExcludeTopics. It fails if a prefix would still exclude an
// item.
func (h *Healer) IncludeTopics(ctx context.Context, items []string) (Change, error) {
	for _, remaining := range admin.Without(h.Status.ExcludedTopics, items) {
		for _, item := range items {
			if healingconfig.ExcludesTopic([]string{remaining}, item) {
				return Change{}, fmt.Errorf("topic %s is excluded by %q, which can only be included "+
					"as a whole", item, remaining)
			}
		}
	}
	return h.include(ctx, excludedTopics, items, "let the controller move %s again")
}

func (h *Healer) exclude(ctx context.Context, list exclusions, items []string, effect string) (
	Change, error) {
	static, err := h.staticItems(ctx, list)
	if err != nil {
		return Change{}, err
	}
	added := strings.Join(append(admin.Without(static, items), items...), ",")
	u := update{
		AlterConfig: kadm.AlterConfig{Op: kadm.AppendConfig, Name: list.setting, Value: &added},
		isShown:     func(s *healing.Status) bool { return len(admin.Without(items, list.of(s))) == 0 },
		result:      "excluded " + list.name(items),
	}
	return h.prepare(ctx, u, fmt.Sprintf(effect, list.name(items)))
}

func (h *Healer) include(ctx context.Context, list exclusions, items []string, effect string) (
	Change, error) {
	if missing := admin.Without(items, list.of(h.Status)); len(missing) > 0 {
		return Change{}, fmt.Errorf("%s %s is not excluded", list.noun, missing[0])
	}
	static, err := h.staticItems(ctx, list)
	if err != nil {
		return Change{}, err
	}
	u := update{
		AlterConfig: kadm.AlterConfig{Op: kadm.SubtractConfig, Name: list.setting,
			Value: new(strings.Join(items, ","))},
		isShown: func(s *healing.Status) bool {
			return len(admin.Without(items, list.of(s))) == len(items)
		},
		result: "included " + list.name(items),
	}
	if len(static) > 0 {
		u.AlterConfig = set(list.setting, strings.Join(admin.Without(static, items), ","))
	}
	return h.prepare(ctx, u, fmt.Sprintf(effect, list.name(items)))
}

// staticItems returns the exclusions if they come from the controller's properties file. The first
// dynamic value hides those, and so must repeat them.
func (h *Healer) staticItems(ctx context.Context, list exclusions) ([]string, error) {
	op := "describe " + list.setting
	described, err := admin.DescribeConfigs(ctx, h.Client, kmsg.ConfigResourceTypeBroker, "")
	if err != nil {
		return nil, &admin.Error{Op: op, Err: err}
	}
	for _, r := range described {
		if r.Err != nil {
			return nil, &admin.Error{Op: op, Err: r.Err}
		}
		if slices.ContainsFunc(r.Configs, func(c kadm.Config) bool { return c.Key == list.setting }) {
			return nil, nil
		}
	}
	return list.of(h.Status), nil
}

func (e exclusions) name(items []string) string {
	if len(items) == 1 {
		return e.noun + " " + items[0]
	}
	return e.noun + "s " + strings.Join(items, ", ")
}

func idTexts[ID ~int32](ids []ID) (texts []string) {
	for _, id := range ids {
		texts = append(texts, fmt.Sprint(id))
	}
	return texts
}
