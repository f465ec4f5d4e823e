package lag

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

const (
	// stepTimeout limits the wait for one broker.
	stepTimeout = 2 * time.Second
	// searchChunk is the number of groups whose offsets Readers holds at a time.
	searchChunk = 250
	// searchedMax and searchTimeout limit Readers.
	searchedMax   = 50_000
	searchTimeout = 5 * time.Second
)

// Describe returns the members and committed offsets of groups, in the order of names. A failure
// sets the Err of the affected groups.
func Describe(ctx context.Context, client *kgo.Client, names ...string) []*admin.Group {
	if len(names) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	// This also separates the groups that are not authorized, which would fail a whole request.
	coordinators := kadm.NewClient(client).FindGroupCoordinators(ctx, names...)
	groups, byCoordinator := make([]*admin.Group, len(names)), map[int32][]int{}
	for i, name := range names {
		if c := coordinators[name]; c.Err != nil {
			groups[i] = &admin.Group{Name: name, Err: c.Err}
		} else {
			byCoordinator[c.NodeID] = append(byCoordinator[c.NodeID], i)
		}
	}
	var wait sync.WaitGroup
	for _, indexes := range byCoordinator {
		wait.Go(func() {
			var batch []string
			for _, i := range indexes {
				batch = append(batch, names[i])
			}
			described, err := admin.DescribeCommitted(ctx, client, batch)
			for _, i := range indexes {
				// After a timeout, a group can be "not found" only because its type was not tried.
				if groups[i] = described[names[i]]; err != nil || ctx.Err() != nil {
					groups[i] = &admin.Group{Name: names[i], Err: cmp.Or(err, ctx.Err())}
				}
			}
		})
	}
	wait.Wait()
	return groups
}

// Readers returns the candidates that subscribe to a topic or have offsets in it. Kafka has no such
// index, so it describes each candidate, the active ones first. unchecked counts those that failed
// or exceeded the limits of the search, and err is the first failure.
func Readers(
	ctx context.Context, client *kgo.Client, topic string, candidates []admin.ListedGroup,
) (readers []admin.ListedGroup, unchecked int, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var active, empty []string
	for _, g := range candidates {
		if g.State == "Empty" {
			empty = append(empty, g.Name)
		} else {
			active = append(active, g.Name)
		}
	}
	names, found := append(active, empty...), map[string]bool{}
	unchecked = len(names)
	for chunk := range slices.Chunk(names[:min(len(names), searchedMax)], searchChunk) {
		if ctx.Err() != nil {
			break
		}
		for _, g := range Describe(ctx, client, chunk...) {
			if err = cmp.Or(err, g.Err); g.Err == nil {
				unchecked--
				found[g.Name] = slices.Contains(Topics(g), topic)
			}
		}
	}
	readers = slices.DeleteFunc(slices.Clone(candidates),
		func(g admin.ListedGroup) bool { return !found[g.Name] })
	return readers, unchecked, err
}

// Topics returns the topics that a group subscribes to by name or has partitions in, sorted.
func Topics(g *admin.Group) (topics []string) {
	for _, p := range g.Partitions {
		topics = append(topics, p.Topic)
	}
	for _, m := range g.Members {
		topics = append(topics, m.Subscribed...)
	}
	slices.Sort(topics)
	isPattern := func(topic string) bool { return topic == "" || topic[0] == '/' }
	return slices.DeleteFunc(slices.Compact(topics), isPattern)
}
