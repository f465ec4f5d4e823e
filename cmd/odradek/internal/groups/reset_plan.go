package groups

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/selection"
)

// resets resolves the selected partitions and computes their new offsets.
func (o *resetOptions) resets(
	ctx context.Context, adm *kadm.Client, group *admin.Group,
	selections []admin.TopicPartitions, fromFile []plannedOffset,
) (resets []admin.OffsetReset, err error) {
	request := admin.ResetRequest{Group: group, Rule: o.rule}
	for _, p := range fromFile {
		request.Offsets.AddOffset(p.topic, p.partition, p.offset, -1)
	}
	var deleted []string
	if o.selection.all {
		request.Partitions, deleted, err = admin.ExistingPartitions(ctx, adm, group, o.rule)
	} else {
		request.Partitions, err = selection.Expand(ctx, adm, append(selections, topicsOf(fromFile)...))
	}
	if err != nil {
		return nil, err
	}
	for _, topic := range deleted {
		fmt.Fprintf(o.Console.Err, "topic %s no longer exists; its offsets are unchanged\n", topic)
	}
	resets, err = admin.PlanReset(ctx, adm, request)
	for _, r := range resets {
		if r.Err != nil {
			err = errors.Join(err, &cli.Error{Cause: r.Err,
				Message: fmt.Sprintf("%s partition %d: %v", r.Topic, r.Partition, r.Err),
				Hint: fmt.Sprintf("omit the partition, or first set an offset with `odradek groups "+
					"reset-offsets %s --topic %s:%d --to latest`", o.group, r.Topic, r.Partition)})
		}
	}
	return resets, err
}

// topicsOf returns the partitions in an offsets file, in file order.
func topicsOf(plan []plannedOffset) []admin.TopicPartitions {
	at := map[string]int{}
	var out []admin.TopicPartitions
	for _, p := range plan {
		i, seen := at[p.topic]
		if !seen {
			i = len(out)
			at[p.topic] = i
			out = append(out, admin.TopicPartitions{Topic: p.topic})
		}
		out[i].Partitions = append(out[i].Partitions, p.partition)
	}
	return out
}
