package groups

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"odradek/internal/admin"
	"odradek/internal/admin/lag"
	"odradek/internal/admin/queue"
	"odradek/internal/console/web"
	"odradek/internal/units"
)

// redriver allows one redrive per queue, because two would both republish the same jobs.
type redriver struct{ running sync.Map }

func (d *redriver) redrive(r *web.Request, s subject) error {
	path := s.Path() + "/dead-letters"
	if err := r.Confirm(web.Confirmation{Title: "Redrive all dead letters of " + s.String() + "?",
		Text: "Each job is appended to its original partition as a new record, so every other " +
			"group that reads the topic also sees it again. This cannot be undone.",
		Items:  []string{"Writes to " + admin.Abbreviate(lag.Topics(s.Group))},
		Button: "Redrive", Cancel: path}); err != nil {
		return err
	}
	if _, busy := d.running.LoadOrStore(s.Group.Name, true); busy {
		return web.Errorf(http.StatusConflict, "A redrive of %s is already running.", s)
	}
	defer d.running.Delete(s.Group.Name)
	client, err := r.Session.NewClient(queue.ClientOptions()...)
	if err != nil {
		return err
	}
	defer client.Close()
	var result redriveResult
	err = queue.NewClient(client).Redrive(r.Context(), s.Group.Name, false, result.add)
	switch {
	case err == nil:
		return r.Done(path, "%s", &result)
	case errors.Is(err, queue.ErrNoDeadLetterTopic):
		return web.Invalid("The %s has no dead-letter topic.", s)
	case errors.Is(err, context.DeadlineExceeded) && result.republished > 0:
		return r.Done(path, "The redrive reached its time limit; run it again for the rest. %s", &result)
	}
	failure := web.Explain(web.Wrap("redrive "+s.String(), err))
	if result != (redriveResult{}) {
		failure.Hint = result.String() + " Another redrive may repeat some of them. " + failure.Hint
	}
	return failure
}

type redriveResult struct {
	republished, skipped int64
	// reason is why the last skipped dead letter was not republished.
	reason string
}

func (t *redriveResult) add(chunk []queue.Redriven) error {
	for _, letter := range chunk {
		if letter.Skipped == "" {
			t.republished++
		} else {
			t.skipped, t.reason = t.skipped+1, letter.Skipped
		}
	}
	return nil
}

// String returns the counts as sentences.
func (t *redriveResult) String() string {
	text := "Republished " + units.Plural(t.republished, "job") + "."
	if t.skipped > 0 {
		text += fmt.Sprintf(" Skipped %s: %s.", units.Plural(t.skipped, "dead letter"), t.reason)
	}
	return text
}
