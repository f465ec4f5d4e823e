package impact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// ErrOutdated means that the object of a change is no longer what its preview showed.
var ErrOutdated = errors.New("the preview is out of date, so nothing was changed; " +
	"repeat the command")

// facts are the values that a preview relies on. Each key describes a change of its value. A value
// that cannot be read is omitted.
type facts map[string]string

// Snapshot records the state that a preview showed, to compare it after the prompt.
type Snapshot []func(context.Context) error

// with adds the facts that read finds.
func (s Snapshot) with(ctx context.Context, read func(context.Context, facts)) Snapshot {
	if isUnattended(ctx) {
		return s
	}
	shown := facts{}
	ctx, cancel := limit(ctx)
	defer cancel()
	read(ctx, shown)
	return append(s, func(ctx context.Context) error {
		now := facts{}
		read(ctx, now)
		for _, change := range slices.Sorted(maps.Keys(shown)) {
			if value, known := now[change]; !known {
				return fmt.Errorf("cannot check whether %s: %w", change, ErrOutdated)
			} else if value != shown[change] {
				return fmt.Errorf("%s: %w", change, ErrOutdated)
			}
		}
		return nil
	})
}

// Observe records the IDs of topics, and the offsets of groups in those topics. Without topics, it
// records all offsets of the groups.
func Observe(ctx context.Context, client *kgo.Client, topics []string, groups ...string) Snapshot {
	return Snapshot{}.with(ctx, func(ctx context.Context, f facts) {
		details, _ := lookUp(ctx, client, topics)
		for name, t := range details {
			if t.Err == nil || errors.Is(t.Err, kerr.UnknownTopicOrPartition) {
				f["topic "+name+" was recreated or deleted"] = t.ID.String()
			}
		}
	}).with(ctx, func(ctx context.Context, f facts) {
		for _, g := range DescribeGroups(ctx, client, groups...) {
			if g.Err != nil && !errors.Is(g.Err, kerr.GroupIDNotFound) {
				continue
			}
			position := fmt.Appendln(nil, g.Active())
			for _, p := range g.Partitions {
				if p.Committed >= 0 && (len(topics) == 0 || slices.Contains(topics, p.Topic)) {
					position = fmt.Appendln(position, p.Topic, p.Partition, p.Committed)
				}
			}
			f["the members or offsets of group "+g.Name+" have changed"] = string(position)
		}
	})
}

// ObserveDeletion records the IDs of topics and which of them are empty. The others may grow,
// or a topic with a producer could never be deleted.
func ObserveDeletion(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) Snapshot {
	return Observe(ctx, client, topics.Names()).with(ctx, func(ctx context.Context, f facts) {
		logs := measure(ctx, client, topics)
		for name, t := range topics {
			var records []int64 // negative if unknown
			for p := range t.Partitions {
				records = append(records, logs.Of(name, p).Records())
			}
			if len(records) > 0 && slices.Min(records) >= 0 {
				f["the contents of topic "+name+" have changed"] = fmt.Sprint(slices.Max(records) == 0)
			}
		}
	})
}

// ObserveConfigs records the configs of resources, and the IDs of those that are topics.
func ObserveConfigs(ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType,
	names ...string) (s Snapshot) {
	if kind == kmsg.ConfigResourceTypeTopic {
		s = Observe(ctx, client, names)
	}
	return s.with(ctx, func(ctx context.Context, f facts) {
		described, _ := admin.DescribeConfigs(ctx, client, kind, names...)
		for _, resource := range described {
			configs := values{}
			for _, c := range resource.Configs {
				configs[c.Key] = c.MaybeValue()
			}
			if resource.Err == nil {
				owner := cmp.Or(resource.Name, "the brokers")
				f["the settings of "+owner+" have changed"] = fmt.Sprint(configs)
			}
		}
	})
}

// Verify fails with ErrOutdated unless it finds every recorded value again.
func (s Snapshot) Verify(ctx context.Context) error {
	if isUnattended(ctx) {
		return nil
	}
	for _, check := range s {
		if err := check(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Then returns a function that calls apply if Verify succeeds.
func (s Snapshot) Then(apply func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := s.Verify(ctx); err != nil {
			return err
		}
		return apply(ctx)
	}
}
