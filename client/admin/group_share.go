package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// findShareGroups looks up, as share groups, the entries of groups that were not found under
// another group type, and replaces each entry that it finds.
func findShareGroups(ctx context.Context, adm *kadm.Client, groups map[string]*Group) {
	names := groupsWhere(groups, func(g *Group) bool { return isOtherType(g.Err) })
	if len(names) == 0 {
		return
	}
	described, _ := adm.DescribeShareGroups(ctx, names...) // ignore errors: older brokers lack the API
	for name, d := range described {
		if isOtherType(d.Err) {
			continue
		}
		g := &Group{Name: name, Type: "Share", Protocol: "share", State: d.GroupState,
			Assignor: d.Assignor, Coordinator: d.Coordinator, Epoch: d.GroupEpoch,
			AssignmentEpoch: d.AssignmentEpoch, Authorized: d.AuthorizedOperations, Err: d.Err}
		for _, m := range d.Members {
			g.Members = append(g.Members, Member{ID: m.MemberID, Type: g.Type, ClientID: m.ClientID,
				Host: trimHost(m.ClientHost), Rack: m.RackID, Epoch: new(m.MemberEpoch),
				Subscribed: slices.Sorted(slices.Values(m.SubscribedTopicNames)),
				Assigned:   AssignmentOf(m.Assignment)})
		}
		groups[name] = g
	}
}

// addShareOffsets fills in the Partitions of share groups. A failure sets the group's Err.
func addShareOffsets(ctx context.Context, adm *kadm.Client, groups map[string]*Group) {
	names := groupsWhere(groups, func(g *Group) bool { return g.Err == nil && g.Type == "Share" })
	if len(names) == 0 {
		return
	}
	// Use only half of the remaining time, so that the lag of the other groups can still be read if a
	// share coordinator is unavailable.
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	described, err := adm.DescribeShareGroupOffsets(ctx, names...)
	for _, name := range names {
		g := groups[name]
		d, ok := described[name]
		if g.Err = d.Err; !ok {
			g.Err = cmp.Or(err, ErrMissingResult)
		}
		for _, partitions := range d.Offsets {
			for _, o := range partitions {
				if o.Err != nil {
					o.StartOffset, o.LeaderEpoch, o.Lag = -1, -1, -1
				}
				g.Partitions = append(g.Partitions, GroupPartition{Topic: o.Topic, Partition: o.Partition,
					Committed: o.StartOffset, LeaderEpoch: o.LeaderEpoch, Lag: max(o.Lag, -1), Err: o.Err})
			}
		}
		slices.SortFunc(g.Partitions, compareGroupPartitions)
	}
}
