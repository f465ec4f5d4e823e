package console

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// planPartitionsMax keeps a review to one page, and a plan to one request to the controller.
const planPartitionsMax = 1000

type reassignmentFormPage struct {
	// IsPlan selects the form for a JSON plan instead of the form for a single partition.
	IsPlan           bool
	Brokers, Current []int32
}

type reassignmentReviewPage struct {
	admin.ReassignmentReview
	Plan         admin.ReassignmentPlan
	Limit        units.ByteSize
	RollbackJSON string
	// Digest is a hash of the other fields. The review form posts it back, and start runs the plan
	// only if the hash is unchanged, so the effect is the one that the user reviewed.
	Digest string
}

func showReassignmentForm(r *web.Request, failure error) error {
	if r.ReadOnly() {
		return web.Errorf(http.StatusForbidden, "This console is read-only.")
	}
	// The brokers and the current replicas are only hints, so the form also works without them.
	p := reassignmentFormPage{IsPlan: r.Form.Has("plan"),
		Brokers: admin.RegisteredBrokers(r.Context(), r.Client()).NodeIDs()}
	partition, err := r.Int("partition", 0, 0, math.MaxInt32)
	if topic := r.Field("topic"); topic != "" && err == nil {
		if metadata, err := admin.ReadMetadata(r.Context(), r.Client(), topic); err == nil {
			detail := metadata.Topics[topic]
			additions := admin.ReadAdditions(r.Context(), r.Client(), detail)
			p.Current = additions.Original(detail.Partitions[int32(partition)])
		}
	}
	return r.Render(web.Page{Template: "new.html", Title: "New reassignment", Nav: reassignmentsPath,
		Data: p, Err: failure})
}

func startReassignment(r *web.Request) error {
	if r.Form.Has("edit") {
		return showReassignmentForm(r, nil)
	}
	p, err := reviewReassignment(r)
	if err != nil {
		return showReassignmentForm(r, err)
	}
	p.audit(r)
	if reviewed := r.Field("reviewed"); reviewed != p.Digest {
		if reviewed != "" {
			err = web.Errorf(http.StatusConflict,
				"The effect of the plan has changed. Nothing was started; review it again.")
		}
		return r.Render(web.Page{Template: "review.html", Title: "Review the reassignment",
			Nav: reassignmentsPath, Data: p, Err: err})
	}
	throttled := ""
	if p.Limit > 0 {
		if err := admin.SetThrottle(r.Context(), r.Client(), p.Limit, p.Plan.Topics()); err != nil {
			return showReassignmentForm(r, withHint(err, "No reassignment was started."))
		}
		throttled = " The throttle stays until you remove it."
	}
	n, err := p.Plan.Start(r.Context(), r.Client())
	if err != nil {
		r.Audit().Partial = n > 0 || p.Limit > 0
		return showReassignmentForm(r, withHint(err,
			fmt.Sprintf("The controller confirmed %d of %d.%s", n, len(p.Plan), throttled)))
	}
	return r.Done(reassignmentsPath, "Started %s.%s",
		units.Plural(int64(n), "reassignment"), throttled)
}

func reviewReassignment(r *web.Request) (p reassignmentReviewPage, err error) {
	if p.Plan, err = parseReassignmentPlan(r); err != nil {
		return p, err
	}
	if p.Limit, err = parseLimit(r.Field("limit")); err != nil {
		return p, err
	}
	if p.ReassignmentReview, err = p.Plan.Review(r.Context(), r.Client()); err != nil {
		if !errors.As(err, new(*admin.Error)) { // Not a failed request, so the plan itself is invalid.
			err = web.Invalid("Invalid plan: %v.", err)
		}
		return p, err
	}
	rollback, err := json.Marshal(p.Rollback)
	if err != nil {
		return p, err
	}
	p.RollbackJSON = string(rollback)
	p.Digest = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%#v", p)))
	return p, p.Plan.CheckLogDirs(r.Context(), r.Admin())
}

func parseReassignmentPlan(r *web.Request) (admin.ReassignmentPlan, error) {
	if !r.Form.Has("plan") {
		placement, err := parsePlacement(r)
		return admin.ReassignmentPlan{placement}, err
	}
	plan, err := admin.ParseReassignmentPlan(web.CleanJSON(r.Form.Get("plan")))
	if err != nil {
		return nil, web.Invalid("Invalid plan: %v.", err)
	}
	if len(plan) > planPartitionsMax {
		return nil, web.Invalid("The plan has more than %s partitions. Split it, or use "+
			"odradek reassignments start.", units.Count(planPartitionsMax))
	}
	return plan, nil
}

func parsePlacement(r *web.Request) (p admin.Placement, err error) {
	partition, err := r.Int("partition", -1, 0, math.MaxInt32)
	if err != nil || partition < 0 || r.Field("topic") == "" {
		return p, cmp.Or(err, web.Invalid("Enter a topic and a partition."))
	}
	p.Topic, p.Partition = r.Field("topic"), int32(partition)
	list := strings.Trim(r.Field("replicas"), "[]")
	for word := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		id, err := strconv.ParseUint(word, 10, 31)
		if err != nil {
			return p, web.Invalid("Invalid replica %.40q: expected broker IDs such as 1, 2, 3.", word)
		}
		p.Replicas = append(p.Replicas, int32(id))
	}
	return p, nil
}

func (p reassignmentReviewPage) audit(r *web.Request) {
	r.Audit().Object = strings.Join(p.Plan.Topics(), ",")
	if p.Limit > 0 {
		r.Audit().Note("throttle: %s/s", p.Limit)
	}
	for i, target := range p.Plan {
		r.Audit().Change(target.String(), p.Rollback[i].Replicas, target.Replicas)
	}
}
