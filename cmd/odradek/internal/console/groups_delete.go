package console

import (
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
)

func deleteGroup(r *web.Request, s groupSubject) error {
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
	var err error
	question.Items, err = web.Review(impact.OfGroupDeletion(r.Context(), r.Client(), s.Group))
	if err != nil {
		return err
	}
	if err := r.Confirm(question); err != nil {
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
