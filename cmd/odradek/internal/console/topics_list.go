package console

import (
	"cmp"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

var topicOrders = map[string]func(a, b *topicSummary) int{
	"name":       func(a, b *topicSummary) int { return strings.Compare(a.Topic, b.Topic) },
	"partitions": func(a, b *topicSummary) int { return len(a.Partitions) - len(b.Partitions) },
	"replicas":   func(a, b *topicSummary) int { return a.ReplicasMin - b.ReplicasMin },
	"records":    func(a, b *topicSummary) int { return cmp.Compare(a.Records.Sum, b.Records.Sum) },
	"size":       func(a, b *topicSummary) int { return cmp.Compare(a.Bytes.Sum, b.Bytes.Sum) },
	"remote":     func(a, b *topicSummary) int { return cmp.Compare(a.Remote.Sum, b.Remote.Sum) },
	"health": func(a, b *topicSummary) int {
		return cmp.Or(b.Offline-a.Offline, b.UnderReplicated-a.UnderReplicated)
	},
}

type topicListPage struct {
	web.List[*topicSummary]
	Logs extents
	// Hidden counts the topics that match the filters but are not listed because they are internal.
	Hidden int
	// RefreshMillis is the interval between live updates. It grows with the number of partitions,
	// because each update reads all metadata.
	RefreshMillis int
}

func listTopics(r *web.Request) error {
	broker, err := r.AnyBroker()
	if err != nil {
		return err
	}
	m, err := admin.ReadMetadata(r.Context(), broker)
	if err != nil {
		return err
	}
	additions := admin.ReadAdditions(r.Context(), broker, m.Topics.Sorted()...)
	internal := admin.ServiceTopics(r.Context(), r.Client(), m.Topics)
	var rows []*topicSummary
	partitions, onlyUnhealthy := 0, r.Field("unhealthy") != ""
	for _, t := range m.Topics {
		partitions += len(t.Partitions)
		t.IsInternal = internal[t.Topic]
		if s := summarizeTopic(t, additions); !onlyUnhealthy || !s.healthy() {
			rows = append(rows, s)
		}
	}
	rows = web.Search(r, rows, func(s *topicSummary) string { return s.Topic })
	matches := len(rows)
	if r.Field("internal") == "" {
		rows = slices.DeleteFunc(rows, func(s *topicSummary) bool { return s.IsInternal })
	}
	page := topicListPage{Hidden: matches - len(rows), RefreshMillis: min(3000+partitions, 30_000)}
	slices.SortFunc(rows, topicOrders["name"])
	order := strings.TrimPrefix(r.Field("sort"), "-")
	needsAll := order == "records" || order == "size" || order == "remote"
	if needsAll {
		page.Logs = measureTopic(r, true, rows...)
	}
	web.Sort(r, rows, topicOrders)
	if page.List = web.Paginate(r, rows); !needsAll {
		page.Logs = measureTopic(r, r.Live(), page.Items...)
	}
	return r.Render(web.Page{Template: "list.html", Title: "Topics", Data: page, Assets: topicAssets})
}
