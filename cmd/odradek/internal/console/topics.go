package console

import (
	"cmp"
	"context"
	"errors"
	"html/template"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/kafka"
)

// The section for topics has the list, and the pages that create, configure, repartition and delete
// a topic. Package records shows a topic's content.
//
// A list needs one Metadata request; offsets and sizes are read only for the visible rows. A change
// that can delete records needs a confirmation, which is bound to the topic's ID.

const (
	// topicNameLengthMax is Kafka's limit for a topic name.
	topicNameLengthMax = 249
	// partitionsMax guards against a mistyped count, which cannot be lowered afterwards.
	partitionsMax = 100_000
)

var topicAssets = []string{"topics/topics.css"}

// registerTopics adds the topic pages.
func registerTopics(router *web.Router) {
	section := newSection(router, "topics", template.FuncMap{"has": slices.Contains[[]int32]})
	section.Handle("GET /topics", listTopics)
	section.Handle("GET /new/topic", func(r *web.Request) error { return newTopicForm(r, nil) })
	section.Handle("POST /new/topic", createTopic)
	for pattern, handler := range map[string]func(*topicRequest) error{
		"GET /topics/{topic}/partitions":       showPartitions,
		"POST /topics/{topic}/elect":           electPreferred,
		"GET /topics/{topic}/add-partitions":   growForm,
		"POST /topics/{topic}/add-partitions":  grow,
		"GET /topics/{topic}/delete-records":   deleteRecordsForm,
		"POST /topics/{topic}/delete-records":  deleteRecords,
		"GET /topics/{topic}/settings":         showTopicSettings,
		"GET /topics/{topic}/settings/{name}":  topicSettingForm,
		"POST /topics/{topic}/settings/{name}": changeTopicSetting,
		"GET /topics/{topic}/delete":           confirmTopicDeletion,
		"POST /topics/{topic}/delete":          deleteTopic,
	} {
		section.Handle(pattern, func(r *web.Request) error {
			t, err := lookUpTopic(r)
			if err != nil {
				return err
			}
			return handler(t)
		})
	}
}

// topicRequest is a request about an existing topic.
type topicRequest struct {
	*web.Request
	name  string
	topic kadm.TopicDetail
	// broker is the broker that topic was read from.
	broker kmsg.Requestor
	// rejected is the error shown above a form that is displayed again with the user's input.
	rejected error
}

func lookUpTopic(r *web.Request) (*topicRequest, error) {
	name := r.Name("topic")
	missing := web.NotFound("Topic %s does not exist.", web.Shorten(topicNameLengthMax, name))
	if len(name) > topicNameLengthMax {
		return nil, missing
	}
	broker, err := r.AnyBroker()
	if err != nil {
		return nil, err
	}
	m, err := admin.ReadMetadata(r.Context(), broker, name)
	if err != nil {
		return nil, err
	}
	t, found := m.Topics[name]
	if !found || errors.Is(t.Err, kerr.UnknownTopicOrPartition) ||
		errors.Is(t.Err, kerr.InvalidTopicException) {
		return nil, missing
	}
	t.IsInternal = t.IsInternal || admin.IsBrokerTopic(name)
	return &topicRequest{Request: r, name: name, topic: t, broker: broker},
		web.Wrap("describe topic "+name, t.Err)
}

func (r *topicRequest) path(page string) string { return web.Path("topics", r.name, page) }

func (r *topicRequest) render(template, title string, data any) error {
	return r.Render(web.Page{Template: template, Title: r.name + " · " + title, Data: data,
		Assets: topicAssets, Err: r.rejected})
}

// confirm is like Confirm, but fails if the topic was recreated while the confirmation page was
// displayed.
func (r *topicRequest) confirm(c web.Confirmation) error {
	id := kafka.TopicID(r.topic.ID).String()
	if r.PostForm.Has("topic-id") && r.PostForm.Get("topic-id") != id {
		return web.Errorf(http.StatusConflict, "Topic %s was recreated. Nothing was changed.", r.name)
	}
	r.PostForm.Set("topic-id", id)
	return r.Confirm(c)
}

// checkMutable fails on a read-only console and for an internal topic. Coordinators lose their
// state if partitions are added to an internal topic or its records are deleted.
func (r *topicRequest) checkMutable() error {
	if r.topic.IsInternal {
		objection := cmp.Or(admin.InternalTopic(r.name), "topic "+r.name+" is internal")
		_, err := web.Review(impact.Impact{Objections: []string{objection}})
		return err
	}
	return checkWritable(r.Request)
}

// checkWritable fails on a read-only console, so that the user is not shown a form that cannot be
// submitted.
func checkWritable(r *web.Request) error {
	if r.ReadOnly() {
		return web.Errorf(http.StatusForbidden, "This console is read-only.")
	}
	return nil
}

// failedChange converts the error of a change for display. After a timeout or an outage, it adds a
// hint that the change may still have been applied.
func failedChange(op string, err error, message string) error {
	if err == nil {
		return nil
	}
	e := web.Explain(web.WrapResponse(op, err, message))
	if e.Status >= http.StatusBadGateway {
		e.Hint += " The change may still have been applied."
	}
	return e
}

// awaitTopic waits until all responding brokers show a change, since any can serve the next page.
func awaitTopic(r *web.Request, name string, applied func(kadm.TopicDetail) bool) {
	var all sync.WaitGroup
	for _, broker := range r.Client().DiscoveredBrokers() {
		all.Go(func() {
			r.Await(func(ctx context.Context) bool {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				m, err := admin.ReadMetadata(ctx, broker, name)
				return err != nil || applied(m.Topics[name])
			})
		})
	}
	all.Wait()
}
