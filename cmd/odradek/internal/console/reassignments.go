package console

import (
	"context"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"sync"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
	"odradek/core/protocol/healing"
)

// The section for moving replicas between brokers has progress and cancellation, plans
// (reassignments_start.go) and the replication throttle (reassignments_throttle.go). It must never
// start a plan whose effect differs from the one that the user reviewed.
//
// It does not list moves between the log directories of one broker, because
// ListPartitionReassignments omits them.

const reassignmentsPath = "/reassignments"

// registerReassignments adds /reassignments and /new/reassignment. The query parameters "topic" and
// "partition" fill in the form at /new/reassignment.
func registerReassignments(router *web.Router) {
	section := newSection(router, "reassignments", template.FuncMap{"percent": reassignmentPercent})
	section.Handle("GET "+reassignmentsPath, listReassignments)
	section.Handle("POST "+reassignmentsPath+"/cancel", cancelReassignments)
	section.Handle("POST "+reassignmentsPath+"/throttle", setThrottle)
	section.Handle("POST "+reassignmentsPath+"/throttle/remove", removeThrottle)
	section.Handle("GET /new/reassignment", func(r *web.Request) error {
		return showReassignmentForm(r, nil)
	})
	section.Handle("POST /new/reassignment", startReassignment)
}

type reassignmentListPage struct {
	web.List[admin.CopyProgress]
	// The totals include the reassignments outside the page and the search.
	Moving, Unmeasured int
	Copied, Remaining  units.ByteSize
	Throttle           admin.Throttle
	ThrottleErr        error
	// Healing identifies the moves of the controller. It is nil if unknown.
	Healing *healing.Status
}

func listReassignments(r *web.Request) error {
	ongoing, err := admin.ListReassignments(r.Context(), r.Client())
	if err != nil {
		return err
	}
	p := reassignmentListPage{Moving: len(ongoing)}
	var rows []admin.CopyProgress
	if r.Live() {
		rows = p.measure(r, ongoing)
	} else {
		for _, one := range ongoing {
			rows = append(rows, admin.CopyProgress{Reassignment: one})
		}
	}
	p.List = web.Paginate(r, web.Search(r, rows, admin.CopyProgress.String))
	return r.Render(web.Page{Template: "list.html", Title: "Reassignments", Data: p})
}

// measure returns the progress of the reassignments and fetches the throttle. Both require a
// request to every broker, so it uses a short timeout in case some are down.
func (p *reassignmentListPage) measure(r *web.Request,
	ongoing []admin.Reassignment) []admin.CopyProgress {
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/3)
	defer cancel()
	var throttle sync.WaitGroup
	defer throttle.Wait()
	throttle.Go(func() { p.Throttle, p.ThrottleErr = admin.ReadThrottle(ctx, r.Client()) })
	p.Healing, _ = admin.ReadHealing(ctx, r.Client()) // the list is complete without it
	rows := admin.MeasureReassignments(ctx, r.Client(), ongoing)
	for _, row := range rows {
		p.Copied += row.Copied
		p.Remaining += row.Total - row.Copied
		if !row.Measured {
			p.Unmeasured++
		}
	}
	return rows
}

// reassignmentPercent returns the progress, rounded down so that 100 means that nothing remains.
func reassignmentPercent(p admin.CopyProgress) int64 {
	return int64(100 * p.Copied / max(1, p.Total))
}

// cancelReassignments cancels the reassignments in the form field "partitions", which is a list of
// TOPIC-PARTITION or "all".
func cancelReassignments(r *web.Request) error {
	ongoing, err := admin.ListReassignments(r.Context(), r.Client())
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for name := range strings.FieldsSeq(r.Field("partitions")) {
		wanted[name] = true
	}
	var selected []admin.Reassignment
	var names []string
	for _, one := range ongoing {
		if wanted["all"] || wanted[one.String()] {
			selected, names = append(selected, one), append(names, one.String())
			r.Audit().Change(one.String(), one.Target(), one.Original())
		}
	}
	if len(selected) == 0 {
		return web.Errorf(http.StatusConflict, "The reassignment is no longer in progress.")
	}
	// Replace "all" with the explicit list, so that confirming does not also cancel reassignments that
	// start while the confirmation page is displayed.
	r.PostForm.Set("partitions", strings.Join(names, " "))
	if err := r.Confirm(web.Confirmation{
		Title: "Cancel " + units.Plural(int64(len(selected)), "reassignment") + "?",
		Text: "The new replicas are deleted. The partitions keep their original replicas, possibly " +
			"in a different order. If no reassignment remains, the replication throttle is removed. " +
			"Self-healing does not repeat a cancelled move until you unpin the partition.",
		Items: []string{admin.Abbreviate(names)}, Button: "Restore original replicas",
		Cancel: reassignmentsPath,
	}); err != nil {
		return err
	}
	n, err := admin.CancelReassignments(r.Context(), r.Client(), selected)
	if err != nil {
		r.Audit().Partial = n > 0
		return withHint(err, fmt.Sprintf("%d of %d were cancelled.", n, len(selected)))
	}
	message := "Cancelled " + units.Plural(int64(n), "reassignment") + "."
	if len(selected) == len(ongoing) {
		if wasSet, err := clearThrottle(r); err != nil {
			r.Audit().Partial = wasSet
			message += " " + web.Explain(err).Message
		}
	}
	return r.Done(reassignmentsPath, "%s", message)
}

// withHint adds a sentence to an error, such as the part of a change that was applied.
func withHint(err error, hint string) error {
	e := *web.Explain(err)
	e.Hint = strings.TrimSpace(hint + " " + e.Hint)
	return &e
}
