package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

func redrive(r *web.Request, s groupSubject) error {
	path := s.Path() + "/dead-letters"
	if err := r.Confirm(web.Confirmation{Title: "Redrive all dead letters of " + s.String() + "?",
		Text: "Each job is appended to its original partition as a new record, so every other " +
			"group that reads the topic also sees it again. This cannot be undone.",
		Items:  []string{"Writes to " + admin.Abbreviate(lag.Topics(s.Group))},
		Button: "Redrive", Cancel: path}); err != nil {
		return err
	}
	client, err := r.Session.NewClient(queue.ClientOptions()...)
	if err != nil {
		return err
	}
	defer client.Close()
	var result redriveResult
	err = queue.NewClient(client).Redrive(r.Context(),
		queue.RedriveRequest{Queue: s.Group.Name, Report: result.add})
	r.Audit().Note("republished: %d; skipped: %d", result.republished, result.skipped)
	r.Audit().Partial = result.skipped > 0 || err != nil && result.republished > 0
	r.Audit().Unchanged = result.republished == 0
	switch {
	case err == nil && result.skipped == 0:
		return r.Done(path, "%s", &result)
	case err == nil: // use an error page, because Done truncates its message and shows it only once
		return web.Errorf(http.StatusUnprocessableEntity, "%s", &result)
	case errors.Is(err, queue.ErrRedriveRunning):
		return web.Errorf(http.StatusConflict, "A redrive of %s is already running.", s)
	case errors.Is(err, queue.ErrNoDeadLetterTopic):
		return web.Invalid("The %s has no dead-letter topic.", s)
	case errors.Is(err, context.DeadlineExceeded) && result.republished > 0 && result.skipped == 0:
		return r.Done(path, "The redrive reached its time limit; run it again for the rest. %s", &result)
	}
	failure := web.Explain(web.Wrap("redrive "+s.String(), err))
	if result.republished+result.skipped > 0 {
		failure.Hint = result.String() + " Another redrive continues from there. " + failure.Hint
	}
	return failure
}

type redriveResult struct {
	republished, skipped, headersUnknown int64
	// reason is why the last skipped dead letter was not republished.
	reason string
	passed queue.Selection
}

func (t *redriveResult) add(chunk []queue.Redriven) error {
	for _, letter := range chunk {
		if letter.Skipped == "" {
			if t.republished++; letter.HeadersUnknown {
				t.headersUnknown++
			}
		} else {
			t.skipped, t.reason = t.skipped+1, letter.Skipped
			t.passed = t.passed.With(letter.At)
		}
	}
	return nil
}

// String returns the counts as sentences.
func (t *redriveResult) String() string {
	text := "Republished " + units.Plural(t.republished, "job") + "."
	if t.headersUnknown > 0 {
		text += " Note: " + queue.HeadersNote(t.headersUnknown) + "."
	}
	if t.skipped > 0 {
		text += fmt.Sprintf(" Skipped %s: %s. To retry, run odradek queues redrive with --retry %s.",
			units.Plural(t.skipped, "dead letter"), t.reason, t.passed)
	}
	return text
}
