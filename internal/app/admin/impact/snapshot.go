package impact

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/app/admin"
	"odradek/internal/app/admin/lag"
)

// ErrOutdated means that the object of a change is no longer what its preview showed.
var ErrOutdated = errors.New("the preview is out of date, so nothing was changed; " +
	"repeat the command")

// Snapshot records what the names in a preview referred to.
type Snapshot struct {
	client         *kgo.Client
	topics, groups []string
	ids            map[string]kadm.TopicID
	positions      map[string]string
}

// Observe records the IDs of topics, and the offsets of groups in those topics. Without topics, it
// records all offsets of the groups.
func Observe(ctx context.Context, client *kgo.Client, topics []string, groups ...string) Snapshot {
	s := Snapshot{client, topics, groups, map[string]kadm.TopicID{}, map[string]string{}}
	details, _ := lookUp(ctx, client, topics) // what cannot be read is not compared
	for name, t := range details {
		if t.Err == nil {
			s.ids[name] = t.ID
		}
	}
	for _, g := range lag.Describe(ctx, client, groups...) {
		if g.Err != nil && !errors.Is(g.Err, kerr.GroupIDNotFound) {
			continue
		}
		position := fmt.Appendln(nil, g.Active())
		for _, p := range g.Partitions {
			if p.Committed >= 0 && (len(topics) == 0 || slices.Contains(topics, p.Topic)) {
				position = fmt.Appendln(position, p.Topic, p.Partition, p.Committed)
			}
		}
		s.positions[g.Name] = string(position)
	}
	return s
}

// Verify fails with ErrOutdated if a topic has been recreated or a group has been used.
func (s Snapshot) Verify(ctx context.Context) error {
	now := Observe(ctx, s.client, s.topics, s.groups...)
	if name, found := firstChange(s.ids, now.ids); found {
		return fmt.Errorf("topic %s was recreated: %w", name, ErrOutdated)
	}
	if name, found := firstChange(s.positions, now.positions); found {
		return fmt.Errorf("the members or offsets of group %s have changed: %w", name, ErrOutdated)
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

func firstChange[V comparable](before, after map[string]V) (name string, found bool) {
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if value, known := after[name]; known && value != before[name] {
			return name, true
		}
	}
	return "", false
}

// lookUp reads the metadata of topics, bypassing the client's cache. The client rotates through the
// brokers, so the second attempt avoids one that hangs.
func lookUp(ctx context.Context, client *kgo.Client, names []string) (
	_ kadm.TopicDetails, err error) {
	for attempt := 0; attempt < 2 && len(names) > 0; attempt++ {
		ctx, cancel := limit(ctx)
		var m *kadm.Metadata
		m, err = admin.ReadMetadata(ctx, client, names...)
		if cancel(); err == nil {
			return m.Topics, nil
		}
	}
	return nil, err
}
