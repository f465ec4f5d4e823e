package console

import (
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// resetPartitionsMax limits a reset, because its preview shows every partition.
const resetPartitionsMax = 5000

type resetPage struct {
	groupSubject
	Topics []string
	// Active is the error to show if the group has members, which prevents a reset.
	Active error
	Rule   admin.ResetRule
	Rows   []admin.OffsetReset
	// Plan is the encoded form of the rows that can be applied, and Count is their number.
	Plan  string
	Count int
	// Repeated and Skipped count the offsets, over all Rows, that the group would consume again or
	// skip after the reset.
	Repeated, Skipped int64
}

func previewReset(r *web.Request, s groupSubject) error {
	page := &resetPage{groupSubject: s, Topics: lag.Topics(s.Group), Active: s.requireIdle("reset")}
	var err error
	if r.Field("to") != "" && !r.Live() { // a live update must not replace the preview
		err = page.plan(r)
	}
	return renderGroupPage(r, web.Page{Template: "reset.html", Title: "Reset " + s.String(),
		Data: page, Err: err})
}

func (p *resetPage) plan(r *web.Request) (err error) {
	if p.Rule, err = parseRule(r, time.Now()); err != nil {
		return err
	}
	partitions, err := selectPartitions(r, p.Topics)
	if err != nil {
		return err
	}
	plan, err := planReset(r, admin.ResetRequest{Group: p.Group, Partitions: partitions, Rule: p.Rule})
	lag.AddMarkers(r.Context(), r.Client(), plan)
	p.Rows = slices.Clone(plan)
	plan = slices.DeleteFunc(plan, func(reset admin.OffsetReset) bool { return reset.Err != nil })
	for _, reset := range plan {
		p.Repeated += reset.Repeated()
		p.Skipped += reset.Skipped()
	}
	p.Plan, p.Count = encodePlan(plan), len(plan)
	return err
}

func planReset(r *web.Request, request admin.ResetRequest) ([]admin.OffsetReset, error) {
	for _, p := range request.Group.Partitions {
		if p.Err != nil && request.Partitions.Contains(p.Topic, p.Partition) {
			return nil, web.Wrap("fetch the start offsets in topic "+p.Topic, p.Err)
		}
	}
	plan, err := admin.PlanReset(r.Context(), r.Admin(), request)
	if failed, ok := errors.AsType[*admin.Error](err); ok {
		err = web.Wrap("compute the new offsets ("+failed.Op+")", failed.Err)
	}
	return plan, err
}

// parseRule reads the reset strategy from the form field "to". For "offset", "shift" and "time",
// the field with that name holds the value.
func parseRule(r *web.Request, now time.Time) (rule admin.ResetRule, err error) {
	to := r.Field("to")
	switch to {
	case "earliest":
		return admin.ResetRule{Kind: admin.ResetToEarliest}, nil
	case "latest":
		return admin.ResetRule{Kind: admin.ResetToLatest}, nil
	case "offset":
		rule.Kind = admin.ResetToOffset
		rule.Value, err = r.Int(to, 0, 0, math.MaxInt64)
	case "shift":
		rule.Kind = admin.ResetByShift
		rule.Value, err = r.Int(to, 0, -math.MaxInt64, math.MaxInt64)
	case "time":
		rule.Kind = admin.ResetToTime
		rule.Value, err = r.Time(now)
	default:
		return rule, web.Invalid("Choose earliest, latest, time, offset or shift.")
	}
	if r.Field(to) == "" {
		err = web.Invalid("Enter the %s.", to)
	}
	return rule, err
}

// selectPartitions returns the partitions that the form selects. The default is all partitions of
// the topics, skipping deleted topics.
func selectPartitions(r *web.Request, topics []string) (admin.Assignment, error) {
	topic, list := r.Field("topic"), strings.ReplaceAll(r.Field("partitions"), ", ", ",")
	if topic != "" {
		topics = []string{topic}
	}
	wanted, err := admin.ParsePartitions(list, resetPartitionsMax)
	switch {
	case len(topics) == 0, list != "" && len(topics) > 1:
		return nil, web.Invalid("Choose the topic whose partitions to reset.")
	case list != "" && err != nil:
		return nil, web.Invalid("Cannot select the partitions: %.100s.", err)
	}
	metadata, err := admin.ReadMetadata(r.Context(), r.Client(), topics...)
	if err != nil {
		return nil, err
	}
	set := kadm.TopicsSet{}
	for _, t := range metadata.Topics.Sorted() {
		if t.Err != nil && (len(topics) == 1 || !errors.Is(t.Err, kerr.UnknownTopicOrPartition)) {
			return nil, web.Wrap("describe topic "+t.Topic, t.Err)
		}
		if list == "" {
			wanted = t.Partitions.Numbers()
		} else if last := slices.Max(wanted); int(last) >= len(t.Partitions) {
			return nil, web.Invalid("Topic %s has no partition %d.", t.Topic, last)
		}
		set.Add(t.Topic, wanted...)
	}
	selected := admin.AssignmentOf(set)
	if count := selected.Count(); count == 0 || count > resetPartitionsMax {
		return nil, web.Invalid("The selection has %s; a reset takes from 1 to %s.",
			units.Plural(int64(count), "partition"), units.Count(resetPartitionsMax))
	}
	return selected, nil
}
