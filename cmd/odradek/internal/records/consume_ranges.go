package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

// ranges returns the offset range to read from each wanted partition, or from every partition if
// wanted is empty. An unavailable partition is not an error: see partitionRange.incomplete.
func (o *consume) ranges(
	ctx context.Context, client *kgo.Client, from selection.Position, wanted []int32,
) ([]*partitionRange, error) {
	metadata, details, err := selection.Topics(ctx, kadm.NewClient(client), o.topic)
	if err != nil {
		return nil, err
	}
	topic := details[0]
	o.partitionCount.Store(int32(len(topic.Partitions)))
	numbers, err := selection.Partitions(topic, wanted)
	if err != nil {
		return nil, err
	}
	query := admin.OffsetQuery{Client: client, Topics: metadata.Topics, Committed: o.committed,
		Timeout: o.Timeout}
	logs := query.Readable(ctx, o.topic, numbers)
	var open map[int32]openTransactions
	if o.awaitsCommits {
		query.Committed = false // positions may lie after an open transaction
		open = o.includeWithheld(ctx, query, logs)
	}
	var byTime kadm.ListedOffsets
	if from.Kind == selection.Time {
		complete := slices.DeleteFunc(slices.Clone(numbers),
			func(p int32) bool { return logs[p].Err != nil })
		byTime = query.List(ctx, admin.Assignment{{Topic: o.topic, Partitions: complete}},
			kafka.Timestamp(max(0, from.Value)))
	}
	var out []*partitionRange
	for _, number := range numbers {
		log := logs[number]
		if code, ok := errors.AsType[*kerr.Error](log.Err); ok && !code.Retriable {
			return nil, admin.PartitionError(o.topic, number, log.Err)
		}
		p := &partitionRange{topicID: topic.ID, partition: number, epoch: -1, marked: -1,
			leader: topic.Partitions[number].Leader, omitted: open[number]}
		if err := p.locate(from, log, byTime[o.topic][number]); err != nil {
			return nil, &cli.Error{Message: fmt.Sprintf("%s partition %d: %v", o.topic, number, err),
				Hint: "`odradek offsets " + o.topic + "` shows the valid offsets"}
		}
		out = append(out, p)
	}
	return out, ctx.Err()
}

// locate sets the range to the readable part of a log, starting at the given position.
func (p *partitionRange) locate(
	from selection.Position, log admin.Readable, byTime kadm.ListedOffset,
) (err error) {
	p.end = log.End
	switch {
	case log.End < 0:
		p.next, p.unresolved = -1, from.ClientOffset()
		p.incomplete = clierr.Wrap("is unavailable", log.Err)
		return nil
	case from.Kind == selection.Time && cmp.Or(log.Err, byTime.Err) != nil:
		p.next, p.notBefore = log.Start, time.UnixMilli(from.Value)
	case from.Kind == selection.Offset && log.Err != nil && from.Value > log.End:
		p.next = from.Value
	default:
		p.next, err = from.Resolve(log.Start, log.End, byTime.Offset)
	}
	p.incomplete = clierr.Wrap(
		fmt.Sprintf("is readable only before offset %d, and may have later records", log.End), log.Err)
	return err
}

// warnIncomplete reports a partition that cannot be read to its end.
func (r *reader) warnIncomplete(p *partitionRange) {
	if p.incomplete == nil {
		return
	}
	if r.incomplete == nil {
		r.incomplete = map[int32]error{}
	}
	r.incomplete[p.partition] = p.incomplete
	fmt.Fprintf(r.Console.Err, "warning: %s partition %d %s\n", r.topic, p.partition,
		clierr.Message(p.incomplete))
}

// incompleteError returns an error if the output may lack requested records.
func (r *reader) incompleteError() error {
	if len(r.incomplete) == 0 || r.follow || r.limitReached() {
		return nil
	}
	first := slices.Min(slices.Collect(maps.Keys(r.incomplete)))
	hint := "`odradek topics describe " + r.topic + "` shows the leaders and the ISR; retry when " +
		"the missing replicas are back, or wait for them with --follow"
	if errors.Is(r.incomplete[first], kerr.KafkaStorageError) {
		hint = "a disk or remote storage has failed; see `odradek cluster health` and the leader's log"
	}
	if errors.Is(r.incomplete[first], errOpenTransaction) {
		hint = "see `odradek transactions list`; wait longer with --timeout, or end before the " +
			"transaction with --committed"
	}
	return &cli.Error{Cause: r.incomplete[first],
		Message: fmt.Sprintf("the output may be incomplete: %s of %s could not be read to the end",
			units.Plural(int64(len(r.incomplete)), "partition"), r.topic),
		Hint: hint}
}
