package console

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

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
	trim := impact.Trim{Topic: r.name}
	if r.PostForm.Has("plan") {
		trim.Ranges, r.rejected = parseDeletionPlan(r.Field("plan"))
	} else {
		trim, r.rejected = planDeletion(r)
	}
	if r.rejected != nil {
		return deleteRecordsForm(r)
	}
	items, err := web.Review(trim.Impact(r.Context(), r.Client(), r.topic))
	if err != nil {
		return err
	}
	var encoded []string
	for _, d := range trim.Ranges {
		r.Audit().Change(fmt.Sprint("start of partition ", d.Partition), d.Start, d.End)
		encoded = append(encoded, fmt.Sprintf("%d:%d:%d", d.Partition, d.Start, d.End))
	}
	var millis int64
	if r.Field("scope") == "time" && !r.PostForm.Has("plan") {
		millis, _ = r.Time(time.Now()) // planDeletion has validated it
	}
	r.PostForm.Set("plan", strings.Join(encoded, ","))
	records := units.Plural(trim.Records(), "record")
	err = r.confirm(web.Confirmation{Title: fmt.Sprintf("Delete %s from %s?", records, r.name),
		Text:  "These records will be deleted permanently, even if consumers have not read them.",
		Items: items, Button: "Delete records", Cancel: r.path("partitions"), Type: r.name,
		Millis: millis})
	if err != nil {
		return err
	}
	if r.rejected = applyDeletion(r, trim); r.rejected != nil {
		return deleteRecordsForm(r)
	}
	return r.Done(r.path("partitions"), "Deleted %s.", records)
}

func parseDeletionPlan(text string) (plan []impact.Range, err error) {
	for item := range strings.SplitSeq(text, ",") {
		var d impact.Range
		_, err := fmt.Sscanf(item, "%d:%d:%d\n", &d.Partition, &d.Start, &d.End)
		if err != nil || d.Partition < 0 || d.Start < 0 || d.End <= d.Start {
			return nil, web.Invalid("The preview is malformed. Submit the form again.")
		}
		plan = append(plan, d)
	}
	return plan, nil
}

func planDeletion(r *topicRequest) (trim impact.Trim, err error) {
	only, err := r.Int("partition", -1, 0, int64(len(r.topic.Partitions)-1))
	if err != nil {
		return trim, err
	}
	partitions := r.topic.Partitions.Numbers()
	if only >= 0 {
		partitions = []int32{int32(only)}
	}
	before, err := deletionLimit(r, partitions)
	if err != nil {
		return trim, err
	}
	if _, err := web.Review(impact.OfCutoff(before, time.Now())); err != nil {
		return trim, err
	}
	trim, err = impact.PlanTrim(r.Context(), r.Client(), r.topic, partitions, before)
	trim.Ranges = slices.DeleteFunc(trim.Ranges, func(d impact.Range) bool { return d.Records() == 0 })
	if err == nil && len(trim.Ranges) == 0 {
		err = web.Invalid("No records match, so there is nothing to delete.")
	}
	return trim, err
}

// deletionLimit returns the position of the first record to keep.
func deletionLimit(r *topicRequest, partitions []int32) (admin.ResetRule, error) {
	switch r.Field("scope") {
	case "all":
		return admin.ResetRule{Kind: admin.ResetToLatest}, nil
	case "time":
		millis, err := r.Time(time.Now())
		return admin.ResetRule{Kind: admin.ResetToTime, Value: millis}, err
	case "offset":
		offset, err := r.Int("offset", -1, 0, math.MaxInt64)
		if err == nil && (offset < 0 || len(partitions) != 1) {
			err = web.Invalid("Enter a partition and the first offset to keep.")
		}
		return admin.ResetRule{Kind: admin.ResetToOffset, Value: offset}, err
	}
	return admin.ResetRule{}, web.Invalid("Select the records to delete.")
}

func applyDeletion(r *topicRequest, trim impact.Trim) error {
	done, err := trim.Apply(r.Context(), r.Admin())
	first, failed := errors.AsType[*admin.Error](err)
	if !failed {
		return err
	}
	op := first.Op
	if len(done) > 0 {
		r.Audit().Partial = true
		op += fmt.Sprintf(" (%d of %d partitions succeeded)", len(done), len(trim.Ranges))
	}
	return failedChange(op, first.Err, first.Detail)
}
