package impact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/base/units"
)

// futureMax is how far ahead a time can plausibly be: it covers tomorrow's date in any time zone.
const futureMax = 48 * time.Hour

const policyRemedy = "the topic's cleanup.policy must include delete"

// Trim deletes the oldest records of a topic. Its offsets are resolved, so records that arrive
// after the preview are kept.
type Trim struct {
	Topic  string
	Ranges []Range
}

// Range is the offsets [Start, End) to delete from a partition. It may be empty. Start is 0 if it
// is unknown.
type Range struct {
	Partition  int32
	Start, End int64
}

// Records returns the number of offsets in the range.
func (r Range) Records() int64 { return span{r.Start, r.End}.records() }

// OfCutoff objects to deleting the records before a time that is far in the future.
func OfCutoff(before admin.ResetRule, now time.Time) (i Impact) {
	if before.Kind == admin.ResetToTime && before.Value > now.Add(futureMax).UnixMilli() {
		i.object(fmt.Sprintf("%s is in the future, so even the newest records are before it",
			time.UnixMilli(before.Value).UTC().Format(time.DateOnly)))
	}
	return i
}

// PlanTrim resolves the first offset to keep in each partition, and fails unless all are valid.
// before is a ResetToLatest, ResetToOffset or ResetToTime rule.
func PlanTrim(ctx context.Context, client *kgo.Client, topic kadm.TopicDetail, partitions []int32,
	before admin.ResetRule) (trim Trim, err error) {
	name := topic.Topic
	policy := topicConfigs(ctx, client, []string{name})[name].effective[cleanupPolicy]
	if strings.TrimSpace(policy) == "compact" {
		return Trim{}, &admin.Error{Op: "delete records of " + name, Err: kerr.PolicyViolation,
			Detail: policyRemedy}
	}
	var byTime kadm.Offsets
	if before.Kind == admin.ResetToTime {
		byTime, err = admin.OffsetsAtTime(ctx, kadm.NewClient(client), name, partitions, before.Value)
		if err != nil {
			return Trim{}, err
		}
	}
	logs := admin.OffsetQuery{Client: client, Topics: kadm.TopicDetails{name: topic},
		Timeout: measureTimeout}.Readable(ctx, name, partitions)
	trim.Topic = name
	for _, p := range slices.Sorted(slices.Values(partitions)) {
		log := logs[p]
		r := Range{p, max(0, log.Start), log.End}
		switch before.Kind {
		case admin.ResetToOffset:
			r.End = before.Value
		case admin.ResetToTime:
			r.End = byTime[name][p].At
		}
		switch {
		case log.End < 0 && r.End >= 0 && len(partitions) == 1: // the leader's check is atomic
		case log.End < 0:
			return Trim{}, trim.failure(p, cmp.Or[error](log.Err, kerr.LeaderNotAvailable), "")
		case r.End > log.End:
			return Trim{}, trim.failure(p, kerr.OffsetOutOfRange,
				fmt.Sprintf("it ends at offset %d, before %d; nothing was deleted", log.End, r.End))
		}
		trim.Ranges = append(trim.Ranges, r)
	}
	return trim, nil
}

func (t Trim) failure(partition int32, err error, detail string) error {
	return &admin.Error{Op: fmt.Sprintf("delete records of %s partition %d", t.Topic, partition),
		Err: err, Detail: detail}
}

// Records returns the number of offsets to delete.
func (t Trim) Records() (total int64) {
	for _, r := range t.Ranges {
		total += r.Records()
	}
	return total
}

// Impact describes the deletion.
func (t Trim) Impact(ctx context.Context, client *kgo.Client, topic kadm.TopicDetail) Impact {
	i, lost := Internal(ctx, client, t.Topic), losses{}
	if t.Records() == 0 {
		return i
	}
	i.effect("delete %s from topic %s (now %s)", units.Plural(t.Records(), "record"), t.Topic,
		contents(topic, measure(ctx, client, kadm.TopicDetails{t.Topic: topic})))
	for _, r := range t.Ranges {
		if r.Records() == 0 {
			continue
		}
		lost.add(t.Topic, r.Partition, span{r.Start, r.End})
		if len(lost[t.Topic]) <= linesMax {
			i.effect("delete offsets %d to %d of partition %d", r.Start, r.End-1, r.Partition)
		}
	}
	if more := int64(len(lost[t.Topic]) - linesMax); more > 0 {
		i.effect("delete records of %s", units.Plural(more, "more partition"))
	}
	i.Add(lost.readers(ctx, client, false))
	return i
}

// Apply deletes the records. It returns the partitions that succeeded, and the others' errors.
func (t Trim) Apply(ctx context.Context, adm *kadm.Client) (
	done []kadm.DeleteRecordsResponse, failed error) {
	targets := kadm.Offsets{}
	for _, r := range t.Ranges {
		targets.AddOffset(t.Topic, r.Partition, r.End, -1)
	}
	results, err := adm.DeleteRecords(ctx, targets)
	for _, r := range t.Ranges {
		switch result, found := results.Lookup(t.Topic, r.Partition); {
		case found && result.Err == nil:
			done = append(done, result)
		case errors.Is(result.Err, kerr.PolicyViolation):
			failed = errors.Join(failed, t.failure(r.Partition, result.Err, policyRemedy))
		default:
			cause := cmp.Or(result.Err, err, admin.ErrMissingResult)
			failed = errors.Join(failed, t.failure(r.Partition, cause, ""))
		}
	}
	return done, failed
}
