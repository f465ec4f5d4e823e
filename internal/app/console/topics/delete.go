package topics

import (
	"github.com/twmb/franz-go/pkg/kadm"
	"strings"

	"odradek/internal/app/console/web"
	"odradek/internal/base/units"
)

// confirmDeletion returns nil if the request is a POST that confirms deleting the topic. Otherwise
// it returns an error, normally the one that renders the confirmation page.
func confirmDeletion(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	s := summarize(r.topic)
	measure(r.Request, false, s)
	items := []string{units.Plural(int64(len(s.Partitions)), "partition")}
	if s.Records.Sum >= 0 {
		items = append(items, s.Records.Prefix()+units.Plural(s.Records.Sum, "record"))
	}
	if s.Bytes.Sum >= 0 {
		items = append(items, s.Bytes.Prefix()+units.ByteSize(s.Bytes.Sum).String())
	}
	r.Audit().Note("%s", strings.Join(items, ", "))
	return r.confirm(web.Confirmation{Title: "Delete topic " + r.name + "?",
		Text:  "Its records, settings and committed offsets will be deleted permanently.",
		Items: items, Button: "Delete topic", Cancel: r.path("settings"), Type: r.name})
}

func deleteTopic(r *topicRequest) error {
	if err := confirmDeletion(r); err != nil {
		return err
	}
	if deleted, err := r.Admin().DeleteTopic(r.Context(), r.name); err != nil {
		return web.WrapResponse("delete topic "+r.name, err, deleted.ErrMessage)
	}
	awaitTopic(r.Request, r.name,
		func(t kadm.TopicDetail) bool { return t.Err != nil || t.ID != r.topic.ID })
	return r.Done("/topics", "Deleted topic %s.", r.name)
}
