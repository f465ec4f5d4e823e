package console

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// parseLimit parses a positive size per second. It returns 0 for empty text.
func parseLimit(text string) (limit units.ByteSize, err error) {
	if text == "" {
		return 0, nil
	}
	if limit, err = units.ParseByteRate(text); err != nil {
		return 0, web.Invalid("Invalid limit: %v.", err)
	}
	if limit == 0 {
		return 0, web.Invalid("Invalid limit: it must be positive, such as 50MiB/s.")
	}
	return limit, nil
}

func setThrottle(r *web.Request) error {
	limit, err := parseLimit(r.Field("limit"))
	if limit == 0 {
		return cmp.Or(err, web.Invalid("Enter a limit, such as 50MiB."))
	}
	ongoing, err := admin.ListReassignments(r.Context(), r.Client())
	if err != nil {
		return err
	}
	if len(ongoing) == 0 {
		return web.Errorf(http.StatusConflict,
			"No reassignment is in progress. Set the limit when you start one.")
	}
	topics := admin.PlanOf(ongoing).Topics()
	r.Audit().Object = strings.Join(topics, ",")
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/4)
	defer cancel()
	if old, err := admin.ReadThrottle(ctx, r.Client()); err == nil {
		r.Audit().Change("throttle", rateOf(old), limit.String()+"/s")
	}
	if err := admin.SetThrottle(r.Context(), r.Client(), limit, topics); err != nil {
		return err
	}
	return r.Done(reassignmentsPath, "Throttled %s to %s/s.", admin.Abbreviate(topics), limit)
}

func removeThrottle(r *web.Request) error {
	if err := r.Confirm(web.Confirmation{Title: "Remove the replication throttle?",
		Text: "It is removed from all topics and running brokers. Reassignments and recovering " +
			"replicas then replicate at full speed, which can slow down clients.",
		Button: "Remove throttle", Cancel: reassignmentsPath}); err != nil {
		return err
	}
	wasSet, err := clearThrottle(r)
	if err != nil {
		return err
	}
	r.Audit().Unchanged = !wasSet
	return r.Done(reassignmentsPath, "Removed the replication throttle.")
}

func clearThrottle(r *web.Request) (wasSet bool, err error) {
	throttle, err := admin.ReadThrottle(r.Context(), r.Client())
	if err != nil {
		return false, err
	}
	if throttle.IsSet() {
		r.Audit().Change("throttle", rateOf(throttle), web.NoAudit)
	}
	return throttle.IsSet(), throttle.Remove(r.Context(), r.Client())
}

func rateOf(t admin.Throttle) string {
	if len(t.Brokers) == 0 {
		return web.NoAudit
	} else if t.Rate == 0 {
		return "(unknown)"
	}
	return t.Rate.String() + "/s"
}
