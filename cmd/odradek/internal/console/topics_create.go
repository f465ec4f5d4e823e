package console

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
)

func newTopicForm(r *web.Request, rejected error) error {
	if err := checkWritable(r); err != nil {
		return err
	}
	return r.Render(web.Page{Template: "create.html", Title: "Create a topic", Nav: "/topics",
		Err: rejected})
}

func createTopic(r *web.Request) error {
	name := r.Field("name")
	if name == "" || len(name) > topicNameLengthMax {
		return newTopicForm(r, web.Invalid("A topic name has 1 to %d characters.", topicNameLengthMax))
	}
	partitions, partitionsErr := r.Int("partitions", -1, 1, partitionsMax)
	replicas, replicasErr := r.Int("replicas", -1, 1, math.MaxInt16)
	lines := r.Field("settings")
	for _, field := range []string{"cleanup.policy", "retention.ms"} {
		if value := r.Field(field); value != "" {
			lines += "\n" + field + "=" + value
		}
	}
	settings, err := parseTopicSettings(lines)
	_, objection := web.Review(impact.OfCreation(settings, name))
	if err = cmp.Or(partitionsErr, replicasErr, err, objection); err != nil {
		return newTopicForm(r, err)
	}
	r.Audit().Note("partitions: %s; replicas: %s", cmp.Or(r.Field("partitions"), "default"),
		cmp.Or(r.Field("replicas"), "default"))
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		r.Audit().Setting(key, nil, settings[key])
	}
	created, err := r.Admin().CreateTopic(r.Context(), int32(partitions), int16(replicas), settings,
		name)
	if err != nil {
		return newTopicForm(r, failedChange("create topic "+name, err, created.ErrMessage))
	}
	awaitTopic(r, name, func(t kadm.TopicDetail) bool { return len(t.Partitions) > 0 })
	return r.Done(web.Path("topics", name), "Created topic %s.", name)
}

// parseTopicSettings parses lines of the form NAME=VALUE.
func parseTopicSettings(text string) (map[string]*string, error) {
	if len(text) > topicValueBytesMax {
		return nil, web.Invalid("The settings are longer than %d bytes.", topicValueBytesMax)
	}
	settings := map[string]*string{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, value, found := strings.Cut(line, "=")
		if name = strings.TrimSpace(name); !found || name == "" {
			return nil, web.Invalid("Invalid setting %.80q: expected NAME=VALUE.", line)
		}
		if settings[name] != nil {
			return nil, web.Invalid("The setting %.80s is given twice.", name)
		}
		plain, err := plainValue(name, strings.TrimSpace(value))
		if err != nil {
			return nil, err
		}
		settings[name] = plain
	}
	return settings, nil
}
