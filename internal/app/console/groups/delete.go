package groups

import (
	"odradek/internal/app/admin"
	"odradek/internal/app/admin/lag"
	"odradek/internal/app/console/web"
)

func deleteGroup(r *web.Request, s subject) error {
	if err := s.requireIdle("delete"); err != nil {
		return err
	}
	question := web.Confirmation{Title: "Delete " + s.String() + "?",
		Button: "Delete " + s.Kind.Noun, Cancel: s.Path(),
		Text: "This deletes the group's committed offsets. A consumer that joins later starts " +
			"where its auto.offset.reset specifies, and can skip or repeat records."}
	if s.Kind.Queue {
		question.Text = "This deletes the queue's delivery state, settings and redrive progress. " +
			"Its topics and dead letters remain."
	}
	if topics := lag.Topics(s.Group); len(topics) > 0 {
		question.Items = []string{"Offsets in " + admin.Abbreviate(topics)}
	}
	err := r.Confirm(question)
	if err != nil {
		return err
	}
	if s.Kind.Queue {
		err = queues(r).Delete(r.Context(), s.Group.Name)
	} else {
		_, err = r.Admin().DeleteGroup(r.Context(), s.Group.Name)
	}
	if err != nil {
		return s.failure("delete", err)
	}
	return r.Done("/"+s.Kind.Segment, "Deleted %s.", s)
}
