package console

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// planFormat encodes the topic, partition, current offset and new offset of a reset.
const planFormat = "%s %d %d %d"

func encodePlan(plan []admin.OffsetReset) string {
	entries := make([]string, len(plan))
	for i, r := range plan {
		entries[i] = fmt.Sprintf(planFormat, r.Topic, r.Partition, r.Committed, r.Offset)
	}
	return strings.Join(entries, ",")
}

// decodePlan returns the new offsets of an encoded plan.
func decodePlan(text string) (offsets kadm.Offsets, err error) {
	for i, entry := range strings.SplitN(text, ",", resetPartitionsMax+1) {
		var r admin.OffsetReset
		_, err := fmt.Sscanf(entry, planFormat, &r.Topic, &r.Partition, &r.Committed, &r.Offset)
		if err != nil || r.Partition < 0 || r.Offset < 0 || i == resetPartitionsMax {
			return nil, web.Invalid("The form has no valid offsets. Preview the reset again.")
		}
		offsets.AddOffset(r.Topic, r.Partition, r.Offset, -1)
	}
	return offsets, nil
}

// applyReset sets the previewed offsets. It fails if the preview is out of date.
func applyReset(r *web.Request, s groupSubject) error {
	offsets, err := decodePlan(r.Field("plan"))
	if err != nil {
		return err
	}
	if err := s.requireIdle("reset"); err != nil {
		return err
	}
	plan, err := planReset(r, admin.ResetRequest{Group: s.Group, Offsets: offsets,
		Partitions: admin.AssignmentOf(offsets.TopicsSet()),
		Rule:       admin.ResetRule{Kind: admin.ResetToListed}})
	if err != nil {
		return err
	}
	if encodePlan(plan) != r.Field("plan") {
		return &web.Error{Status: http.StatusConflict,
			Message: "The preview is out of date: the " + s.Kind.Noun + "'s offsets have moved, or " +
				"a new offset is no longer in the log.",
			Hint: "Nothing was changed. Preview the reset again."}
	}
	for _, p := range plan {
		r.Audit().Change(fmt.Sprintf("%s-%d", p.Topic, p.Partition), p.Committed, p.Offset)
	}
	if s.Kind.Queue {
		err = s.failure("reset", queues(r).Reset(r.Context(), s.Group.Name, plan))
	} else {
		err = commitReset(r, s, plan)
	}
	if err != nil {
		return err
	}
	return r.Done(s.Path(), "Reset %s of %s.", units.Plural(int64(len(plan)), "offset"), s)
}

// commitReset commits a plan. Its error reports how much was applied, because partitions fail
// separately.
func commitReset(r *web.Request, s groupSubject, plan []admin.OffsetReset) error {
	responses, err := admin.CommitReset(r.Context(), r.Admin(), s.Group.Name, plan)
	if err != nil {
		return s.failure("reset", err)
	}
	var failed []string
	for _, response := range responses {
		if response.Err != nil {
			err = response.Err
			failed = append(failed, fmt.Sprintf("%s-%d", response.Topic, response.Partition))
		}
	}
	r.Audit().Partial = err != nil && len(failed) < len(plan)
	return web.Wrap(fmt.Sprintf("reset %s (%d of %d offsets were reset)", admin.Abbreviate(failed),
		len(plan)-len(failed), len(plan)), err)
}
