package lag

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
)

// stepTimeout limits the wait for one broker.
const stepTimeout = 2 * time.Second

// Describe returns the members and committed offsets of groups, in the order of names. A failure
// sets the Err of the affected groups.
func Describe(ctx context.Context, client *kgo.Client, names ...string) []*admin.Group {
	if len(names) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	// Look up the coordinators first. This also filters out the groups that the caller is not
	// authorized to describe. One such group would make the whole describe request fail.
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
				// Discard the results after a timeout. DescribeCommitted tries each group type in turn, so if
				// it timed out before reaching a group's type, it wrongly reports that group as not found.
				if groups[i] = described[names[i]]; err != nil || ctx.Err() != nil {
					groups[i] = &admin.Group{Name: names[i], Err: cmp.Or(err, ctx.Err())}
				}
			}
		})
	}
	wait.Wait()
	return groups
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
