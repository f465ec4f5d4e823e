package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// GroupPartition is a partition that has a committed offset or is assigned to a member. In a share
// group, Committed is the start offset, Lag counts the unfinished records, and Member is nil.
type GroupPartition struct {
	Topic     string
	Partition int32
	// Committed and its LeaderEpoch are -1 if absent.
	Committed   int64
	LeaderEpoch int32
	Metadata    string
	Lag         int64   // -1 if unknown; outside a share group, only package lag sets it
	Member      *Member // nil if unassigned
	// Err is set if the state of a share partition is unavailable.
	Err error
}

// ListedOffset returns the offset of a partition, or -1 if it is missing or has an error.
func ListedOffset(offsets kadm.ListedOffsets, topic string, partition int32) int64 {
	o, ok := offsets.Lookup(topic, partition)
	if !ok || o.Err != nil || o.Offset < 0 {
		return -1
	}
	return o.Offset
}

// addOffsets fills in the Partitions of the groups that have no error.
func addOffsets(ctx context.Context, adm *kadm.Client, groups map[string]*Group) error {
	names := groupsWhere(groups, func(g *Group) bool { return g.Err == nil && g.Type != "Share" })
	fetched := adm.FetchManyOffsets(ctx, names...)
	for _, name := range names {
		if err := fetched[name].Err; err != nil {
			return wrap("fetch the offsets of group "+name, err)
		}
		groups[name].setPartitions(fetched[name].Fetched)
	}
	addShareOffsets(ctx, adm, groups)
	return nil
}

// setPartitions merges the committed offsets with the assignments of the members.
func (g *Group) setPartitions(committed kadm.OffsetResponses) {
	found := map[partitionKey]GroupPartition{}
	for _, o := range committed.Sorted() {
		if o.Err == nil && o.At >= 0 {
			found[partitionKey{o.Topic, o.Partition}] = GroupPartition{Topic: o.Topic,
				Partition: o.Partition, Committed: o.At, LeaderEpoch: o.LeaderEpoch, Metadata: o.Metadata}
		}
	}
	for i := range g.Members {
		for _, t := range g.Members[i].Assigned {
			for _, partition := range t.Partitions {
				p, ok := found[partitionKey{t.Topic, partition}]
				if !ok {
					p = GroupPartition{Topic: t.Topic, Partition: partition, Committed: -1, LeaderEpoch: -1}
				}
				p.Member = &g.Members[i]
				found[partitionKey{t.Topic, partition}] = p
			}
		}
	}
	g.Partitions = slices.SortedFunc(maps.Values(found), compareGroupPartitions)
}

func compareGroupPartitions(a, b GroupPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}
