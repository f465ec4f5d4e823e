package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/protocol/statetopic"
)

// targetStateTopics returns the reason for each topic that is not copied because its mirror would
// overwrite the state of a registry, a worker or a stream application in the target. A state topic
// that a mirror has created or has offsets for is a copy, and not the target's own.
func (l *link) targetStateTopics(ctx context.Context) (map[string]string, error) {
	if !l.names.identity || l.established == nil {
		return nil, nil
	}
	var candidates, existing []string
	for topic := range l.source.Topics {
		if l.names.include.match(topic) && !l.names.isInternal(topic) && !l.established[topic] &&
			!slices.Contains(l.names.literals, topic) {
			candidates = append(candidates, topic)
			existing = append(existing, stateOwners(topic)...)
		}
	}
	slices.Sort(existing)
	existing = slices.DeleteFunc(slices.Compact(existing),
		func(topic string) bool { return !l.target.Topics.Has(topic) || l.established[topic] })
	kinds, err := l.ownStateKinds(ctx, existing)
	if err != nil {
		return nil, err
	}
	reasons := map[string]string{}
	for _, topic := range candidates {
		for _, owner := range stateOwners(topic) {
			kind, decided := kinds[owner]
			if kind != "" {
				reasons[topic] = fmt.Sprintf("the target's own topic %s stores %s; to copy it anyway, add "+
					"its name to topics", owner, kind.Contents())
			}
			if decided {
				break
			}
		}
	}
	return reasons, nil
}

// stateOwners returns a topic, and those whose presence shows that a service uses its name.
func stateOwners(topic string) []string {
	if statetopic.Of(topic, "") == statetopic.SchemaIDs {
		return []string{topic, strings.TrimSuffix(topic, statetopic.SchemaIDsSuffix)}
	}
	return append([]string{topic}, statetopic.Manifests(topic)...)
}

// ownStateKinds returns the kinds of the target's own state topics among topics, and "" for those
// that are declared to hold no state. The name of a changelog alone decides nothing.
func (l *link) ownStateKinds(ctx context.Context, topics []string) (
	map[string]statetopic.Kind, error,
) {
	kinds := map[string]statetopic.Kind{}
	for topic, s := range l.target.Describe(ctx, topics, statetopic.Setting, timestampType) {
		if s.Err != nil && !errors.Is(s.Err, kerr.TopicAuthorizationFailed) &&
			!errors.Is(s.Err, kerr.UnknownTopicOrPartition) {
			return nil, fmt.Errorf("describe the target's topic %s: %w", topic, s.Err)
		}
		setting := s.Overrides[statetopic.Setting]
		kind := statetopic.Of(topic, setting)
		named := kind != "" && statetopic.Manifests(topic) == nil
		if setting != "" || (named && !l.isCopy(ctx, topic, s)) {
			kinds[topic] = kind
		}
	}
	return kinds, nil
}

// isCopy reports whether a target topic starts with a mirror's record, or is empty and has the
// setting that createTarget adds.
func (l *link) isCopy(ctx context.Context, topic string, s describedSettings) bool {
	log := l.target.Log(topic, 0)
	start, end, err := log.Bounds(ctx)
	if err != nil {
		return false
	}
	copied := s.Overrides[timestampType] != ""
	err = log.ScanRange(ctx, start, end, func(r *kgo.Record) bool {
		copied = slices.ContainsFunc(r.Headers,
			func(h kgo.RecordHeader) bool { return h.Key == originHeader })
		return false
	})
	return copied && err == nil
}
