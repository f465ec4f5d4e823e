package impact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/core/base/units"
)

// DescribeGroups is like lag.Describe, but waits for slow coordinators until ctx ends.
func DescribeGroups(ctx context.Context, client *kgo.Client, names ...string) []*admin.Group {
	groups := lag.Describe(ctx, client, names...)
	var slow []string
	for _, g := range groups {
		if errors.Is(g.Err, context.DeadlineExceeded) {
			slow = append(slow, g.Name)
		}
	}
	if late, err := admin.DescribeCommitted(ctx, client, slow); err == nil && ctx.Err() == nil {
		for n, g := range groups {
			groups[n] = cmp.Or(late[g.Name], g)
		}
	}
	return groups
}

// OfGroupDeletion describes deleting groups or queues. A group may have an Err.
func OfGroupDeletion(ctx context.Context, client *kgo.Client, groups ...*admin.Group) (i Impact) {
	ctx, cancel := limit(ctx)
	defer cancel()
	for _, g := range lag.Measure(ctx, client, groups...).Groups {
		text := "delete " + groupName(g.Group)
		switch offsets := listOffsets(g.Group.Partitions); {
		case g.Err != nil:
			text += " (offsets unknown)"
		case offsets != "":
			text += " and its " + offsets
		}
		if behind := g.Total().Lag; behind > 0 && g.Type == "Share" {
			text += ", with " + units.Plural(behind, "unfinished job")
		} else if behind > 0 {
			text += ", with " + units.Plural(behind, "record") + " still to read"
		}
		i.effect("%s", text)
	}
	return i
}

// OfOffsetDeletion describes deleting some committed offsets of a group.
func OfOffsetDeletion(g *admin.Group, selected admin.Assignment) (i Impact) {
	partitions := slices.DeleteFunc(slices.Clone(g.Partitions),
		func(p admin.GroupPartition) bool { return !selected.Contains(p.Topic, p.Partition) })
	i.effect("delete %s of %s", listOffsets(partitions), groupName(g))
	return i
}

// listOffsets returns a text such as "2 offsets (orders:0 at 60, orders:1 at 7)", or "".
func listOffsets(partitions []admin.GroupPartition) string {
	var items []string
	for _, p := range partitions {
		if p.Committed >= 0 {
			items = append(items, fmt.Sprintf("%s:%d at %d", p.Topic, p.Partition, p.Committed))
		}
	}
	if len(items) == 0 {
		return ""
	}
	return units.Plural(int64(len(items)), "offset") + " (" + admin.Abbreviate(items) + ")"
}

// OfReset describes a reset of the offsets of owner, such as "group billing".
func OfReset(owner string, plan []admin.OffsetReset) (i Impact) {
	if len(plan) == 0 {
		return i
	}
	var skipped, repeated int64
	for _, r := range plan {
		skipped += r.Skipped()
		repeated += r.Repeated()
	}
	parts := []string{"set " + units.Plural(int64(len(plan)), "offset") + " of " + owner}
	if skipped > 0 {
		parts = append(parts, "skipping "+units.Plural(skipped, "unread record"))
	}
	if repeated > 0 {
		parts = append(parts, "repeating "+units.Plural(repeated, "record"))
	}
	i.effect("%s", strings.Join(parts, ", "))
	return i
}

// ObserveReset is like Observe, for the topics of a reset.
func ObserveReset(ctx context.Context, client *kgo.Client, group string,
	plan []admin.OffsetReset) Snapshot {
	var topics []string
	for _, r := range plan {
		topics = append(topics, r.Topic)
	}
	return Observe(ctx, client, slices.Compact(topics), group)
}
