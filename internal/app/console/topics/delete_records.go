package topics

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/internal/app/admin"
	"odradek/internal/app/console/web"
	"odradek/internal/base/units"
)

// previewRowsMax is the number of partitions that a confirmation lists.
const previewRowsMax = 20

// deletion is the range [start, end) of offsets to delete from a partition.
type deletion struct {
	partition  int32
	start, end int64
}

func deleteRecordsForm(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	return r.render("delete_records.html", "Delete records", len(r.topic.Partitions)-1)
}

// deleteRecords handles the form that deletes records. It converts the user's selection to offset
// ranges before asking for confirmation, and the confirmation posts those ranges back. Records
// written in between are therefore kept.
func deleteRecords(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	var plan []deletion
	if r.PostForm.Has("plan") {
		plan, r.rejected = parsePlan(r.Field("plan"))
	} else {
		plan, r.rejected = planDeletion(r)
	}
	if r.rejected != nil {
		return deleteRecordsForm(r)
	}
	var count int64
	var encoded, items []string
	for i, d := range plan {
		count += d.end - d.start
		r.Audit().Change(fmt.Sprint("start of partition ", d.partition), d.start, d.end)
		encoded = append(encoded, fmt.Sprintf("%d:%d:%d", d.partition, d.start, d.end))
		if i < previewRowsMax {
			items = append(items, fmt.Sprintf("Partition %d: offsets %s to %s",
				d.partition, units.Count(d.start), units.Count(d.end-1)))
		} else if i == previewRowsMax {
			items = append(items, units.Plural(int64(len(plan)-i), "more partition"))
		}
	}
	var millis int64
	if r.Field("scope") == "time" && !r.PostForm.Has("plan") {
		millis, _ = r.Time(time.Now()) // planDeletion has validated it
	}
	r.PostForm.Set("plan", strings.Join(encoded, ","))
	records := units.Plural(count, "record")
	err := r.confirm(web.Confirmation{Title: fmt.Sprintf("Delete %s from %s?", records, r.name),
		Text:  "These records will be deleted permanently, even if consumers have not read them.",
		Items: items, Button: "Delete records", Cancel: r.path("partitions"), Type: r.name,
		Millis: millis})
	if err != nil {
		return err
	}
	if r.rejected = applyDeletion(r, plan); r.rejected != nil {
		return deleteRecordsForm(r)
	}
	return r.Done(r.path("partitions"), "Deleted %s.", records)
}

func parsePlan(text string) (plan []deletion, err error) {
	for item := range strings.SplitSeq(text, ",") {
		var d deletion
		_, err := fmt.Sscanf(item, "%d:%d:%d\n", &d.partition, &d.start, &d.end)
		if err != nil || d.partition < 0 || d.start < 0 || d.end <= d.start {
			return nil, web.Invalid("The preview is malformed. Submit the form again.")
		}
		plan = append(plan, d)
	}
	return plan, nil
}

func planDeletion(r *topicRequest) (plan []deletion, err error) {
	only, err := r.Int("partition", -1, 0, int64(len(r.topic.Partitions)-1))
	if err != nil {
		return nil, err
	}
	topic := r.topic
	if p := int32(only); p >= 0 {
		topic.Partitions = kadm.PartitionDetails{p: topic.Partitions[p]}
	}
	numbers := slices.Sorted(slices.Values(topic.Partitions.Numbers()))
	limits, err := deletionLimits(r, numbers)
	if err != nil {
		return nil, err
	}
	logs := admin.DescribeLogs(r.Context(), r.Client(), kadm.TopicDetails{r.name: topic})
	for _, p := range numbers {
		log := logs.Of(r.name, p)
		if log.Records() < 0 {
			return nil, web.Wrap(fmt.Sprintf("list the offsets of partition %d", p),
				cmp.Or[error](logs.OffsetErr, kerr.LeaderNotAvailable))
		}
		d := deletion{p, log.Start, log.End}
		if limits != nil {
			d.end = limits[r.name][p].At
		}
		if d.end > log.End {
			return nil, web.Invalid("Partition %d ends at offset %s.", p, units.Count(log.End))
		} else if d.end > d.start {
			plan = append(plan, d)
		}
	}
	if len(plan) == 0 {
		return nil, web.Invalid("No records match, so there is nothing to delete.")
	}
	return plan, nil
}

// deletionLimits returns the first offset to keep in each partition, or nil to keep nothing.
func deletionLimits(r *topicRequest, partitions []int32) (kadm.Offsets, error) {
	switch r.Field("scope") {
	case "all":
		return nil, nil
	case "time":
		millis, err := r.Time(time.Now())
		if err != nil {
			return nil, err
		}
		return admin.OffsetsAtTime(r.Context(), r.Admin(), r.name, partitions, millis)
	case "offset":
		offset, err := r.Int("offset", -1, 0, math.MaxInt64)
		if err != nil || offset < 0 || len(partitions) != 1 {
			return nil, cmp.Or(err, web.Invalid("Enter a partition and the first offset to keep."))
		}
		return kadm.Offsets{r.name: {partitions[0]: {At: offset}}}, nil
	}
	return nil, web.Invalid("Select the records to delete.")
}

func applyDeletion(r *topicRequest, plan []deletion) error {
	targets := kadm.Offsets{}
	for _, d := range plan {
		targets.AddOffset(r.name, d.partition, d.end, -1)
	}
	results, err := r.Admin().DeleteRecords(r.Context(), targets)
	var failed []int32
	for _, d := range plan {
		if result, found := results.Lookup(r.name, d.partition); !found || result.Err != nil {
			failed, err = append(failed, d.partition), cmp.Or(err, result.Err, admin.ErrMissingResult)
		}
	}
	op, message := "delete records", ""
	if len(failed) < len(plan) {
		r.Audit().Partial = true
		op += " from partition " + admin.Abbreviate(failed) + " (the others succeeded)"
	}
	if errors.Is(err, kerr.PolicyViolation) {
		message = "The topic's cleanup.policy must include delete."
	}
	return failedChange(op, err, message)
}
