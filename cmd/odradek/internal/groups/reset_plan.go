package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/admin"
)

// offsetReset is one partition of a reset.
type offsetReset struct {
	topic     string
	partition int32
	committed int64 // -1 when there is none
	offset    int64 // the new one
	end       int64 // of the log
	note      string
}

// partitionKey names a partition.
type partitionKey struct {
	topic     string
	partition int32
}

// resets finds what the rule comes to, partition by partition.
func (o *groupsReset) resets(
	ctx context.Context, adm *kadm.Client, committed *describedGroup,
	selections []admin.TopicPartitions, plan []plannedOffset,
) ([]offsetReset, error) {
	var err error
	if o.selection.all {
		selections, err = o.committedTopics(ctx, adm, committed)
	} else {
		selections, err = selection.Expand(ctx, adm, append(selections, topicsOf(plan)...))
	}
	if err != nil || len(selections) == 0 {
		return nil, err
	}
	ask, err := askSituations(ctx, adm, selections, o.rule)
	if err != nil {
		return nil, err
	}
	before, fromFile := committed.offsets(), map[partitionKey]int64{}
	for _, p := range plan {
		fromFile[partitionKey{p.topic, p.partition}] = p.offset
	}
	var out []offsetReset
	var failed error
	for _, t := range selections {
		for _, partition := range t.Partitions {
			key := partitionKey{t.Topic, partition}
			situation, err := ask(key)
			if err != nil {
				return nil, err
			}
			rule := o.rule
			if rule.kind == resetFromFile {
				rule.value = fromFile[key]
			}
			situation.committed = -1
			if at, ok := before[key]; ok {
				situation.committed = at
			}
			offset, note, err := rule.resolve(situation)
			failed = errors.Join(failed, o.unresolved(key, err))
			out = append(out, offsetReset{t.Topic, partition, situation.committed, offset, situation.end,
				note})
		}
	}
	return out, failed
}

// unresolved is the error for a partition that the rule does not come to anything for.
func (o *groupsReset) unresolved(key partitionKey, err error) error {
	if err == nil {
		return nil
	}
	return &clierr.Error{Cause: err,
		Message: fmt.Sprintf("%s partition %d: %v", key.topic, key.partition, err),
		Hint: fmt.Sprintf("give it an offset first, as `odradek groups reset-offsets %s "+
			"--topic %s:%d --to latest`, or leave it out", o.group, key.topic, key.partition)}
}

// topicsOf are the partitions of a file of offsets.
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

// committedTopics are the partitions that the group committed offsets of. Offsets of
// a topic that was deleted are left alone, and the person is told.
func (o *groupsReset) committedTopics(
	ctx context.Context, adm *kadm.Client, committed *describedGroup,
) ([]admin.TopicPartitions, error) {
	var out []admin.TopicPartitions
	for _, p := range committed.Partitions {
		if last := len(out) - 1; last >= 0 && out[last].Topic == p.Topic {
			out[last].Partitions = append(out[last].Partitions, p.Partition)
			continue
		}
		out = append(out, admin.TopicPartitions{p.Topic, []int32{p.Partition}})
	}
	if len(out) == 0 {
		return nil, nil
	}
	var names []string
	for _, t := range out {
		names = append(names, t.Topic)
	}
	metadata, err := adm.Metadata(ctx, names...)
	if err != nil {
		return nil, clierr.Wrap("ask for topics", err)
	}
	return slices.DeleteFunc(out, func(t admin.TopicPartitions) bool {
		gone := errors.Is(metadata.Topics[t.Topic].Err, kerr.UnknownTopicOrPartition)
		if gone {
			fmt.Fprintf(o.Console.Err, "topic %s does not exist any more; its offsets stay\n", t.Topic)
		}
		return gone
	}), nil
}

// offsets are what the group has committed.
func (g *describedGroup) offsets() map[partitionKey]int64 {
	out := map[partitionKey]int64{}
	for _, p := range g.Partitions {
		if at, ok := p.Committed.(int64); ok {
			out[partitionKey{p.Topic, p.Partition}] = at
		}
	}
	return out
}

// askSituations asks for the offsets of the logs, once for all partitions.
func askSituations(
	ctx context.Context, adm *kadm.Client, selections []admin.TopicPartitions, rule resetRule,
) (func(key partitionKey) (resetSituation, error), error) {
	var topics []string
	for _, t := range selections {
		topics = append(topics, t.Topic)
	}
	first, err := adm.ListStartOffsets(ctx, topics...)
	if err != nil {
		return nil, clierr.Wrap("ask for the first offsets", err)
	}
	end, err := adm.ListEndOffsets(ctx, topics...)
	if err != nil {
		return nil, clierr.Wrap("ask for the last offsets", err)
	}
	byTime := end
	if rule.kind == resetToTime {
		if byTime, err = adm.ListOffsetsAfterMilli(ctx, rule.value, topics...); err != nil {
			return nil, clierr.Wrap("ask for offsets by time", err)
		}
	}
	return func(key partitionKey) (resetSituation, error) {
		var at [3]int64
		for i, listed := range []kadm.ListedOffsets{first, end, byTime} {
			found, ok := listed.Lookup(key.topic, key.partition)
			if !ok || found.Err != nil {
				return resetSituation{}, clierr.Wrap(fmt.Sprintf("%s partition %d", key.topic, key.partition),
					cmp.Or(found.Err, clierr.ErrMissingResult))
			}
			at[i] = found.Offset
		}
		return resetSituation{first: at[0], end: at[1], byTime: at[2]}, nil
	}, nil
}
