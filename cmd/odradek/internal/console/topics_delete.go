package console

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
)

// confirmTopicDeletion returns nil if the request is a POST that confirms deleting the topic.
// Otherwise it returns an error, normally the one that renders the confirmation page.
func confirmTopicDeletion(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	found := impact.OfTopicDeletion(r.Context(), r.Client(), kadm.TopicDetails{r.name: r.topic})
	items, err := web.Review(found)
	if err != nil {
		return err
	}
	r.Audit().Note("%s", strings.Join(found.Effects, "; "))
	return r.confirm(web.Confirmation{Title: "Delete topic " + r.name + "?",
		Text:  "Its records, settings and committed offsets will be deleted permanently.",
		Items: items, Button: "Delete topic", Cancel: r.path("settings"), Type: r.name})
}

func deleteTopic(r *topicRequest) error {
	if err := confirmTopicDeletion(r); err != nil {
		return err
	}
	_, err := impact.DeleteTopics(r.Context(), r.Client(), kadm.TopicDetails{r.name: r.topic})
	if err != nil {
		return err
	}
	awaitTopic(r.Request, r.name,
		func(t kadm.TopicDetail) bool { return t.Err != nil || t.ID != r.topic.ID })
	return r.Done("/topics", "Deleted topic %s.", r.name)
}
