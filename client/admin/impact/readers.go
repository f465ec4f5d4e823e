package impact

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/client/admin/queue"
	"odradek/core/base/units"
)

// groupChunk is the number of groups that are described at a time.
const groupChunk = 250

// span is the offset range [start, end).
type span struct{ start, end int64 }

func (s span) records() int64 { return max(0, s.end-s.start) }

// losses are the records that a change deletes, by topic and partition.
type losses map[string]map[int32]span

func (l losses) add(topic string, partition int32, lost span) {
	if l[topic] == nil {
		l[topic] = map[int32]span{}
	}
	l[topic][partition] = lost
}

// readers reports the groups that have not read the lost records. If the topics themselves are
// deleted, it also reports the groups that have caught up.
func (l losses) readers(ctx context.Context, client *kgo.Client, topicsDeleted bool) (i Impact) {
	if len(l) == 0 {
		return i
	}
	listing, cancel := limit(ctx)
	defer cancel()
	listed, err := admin.ListGroups(listing, client, admin.GroupFilter{})
	incomplete := err != nil
	var names []string
	for _, g := range listed {
		if !queue.IsProgressGroup(g.Name) {
			names = append(names, g.Name)
		}
	}
	if len(names) > groupChunk && isUnattended(ctx) {
		i.effect("possibly affect some of the %s, which only a dry run or a prompt checks",
			units.Plural(int64(len(names)), "group"))
		return i
	}
	ctx, cancel = limit(ctx)
	defer cancel()
	for chunk := range slices.Chunk(names, groupChunk) {
		for _, g := range lag.Describe(ctx, client, chunk...) {
			incomplete = incomplete || g.Err != nil
			if unread, reads := l.unreadBy(g); unread > 0 {
				i.effect("lose %s that %s has not read", units.Plural(unread, "record"), groupName(g))
			} else if reads && topicsDeleted {
				i.effect("remove an input of %s", groupName(g))
			}
		}
	}
	if more := int64(len(i.Effects) - linesMax); more > 0 {
		i.Effects = i.Effects[:linesMax]
		i.effect("affect %s", units.Plural(more, "more group"))
	}
	if incomplete {
		i.effect("possibly affect groups that could not be checked")
	}
	return i
}

// unreadBy counts the lost records in the topics that a group reads. A partition without a
// committed offset counts in full.
func (l losses) unreadBy(g *admin.Group) (unread int64, reads bool) {
	positions := map[admin.PartitionID]admin.GroupPartition{}
	for _, p := range g.Partitions {
		positions[admin.PartitionID{Topic: p.Topic, Partition: p.Partition}] = p
	}
	for _, topic := range lag.Topics(g) {
		for partition, lost := range l[topic] {
			p, found := positions[admin.PartitionID{Topic: topic, Partition: partition}]
			n := span{max(lost.start, p.Committed), lost.end}.records()
			if found && g.Type == "Share" && p.Lag >= 0 {
				n = min(n, p.Lag) // jobs after the start offset may be finished
			}
			unread, reads = unread+n, true
		}
	}
	return unread, reads
}

func groupName(g *admin.Group) string {
	name := "group " + g.Name
	if g.Type == "Share" {
		name = "queue " + g.Name
	}
	if g.Active() {
		return "running " + name
	}
	return name
}
