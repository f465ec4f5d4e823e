package console

import (
	"cmp"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

const (
	// searchReuse is how long a search result is cached, as a multiple of the duration of the search.
	// A small cluster is therefore searched at every update, and a large cluster rarely.
	searchReuse = 20
	// searchesMax bounds the results that a session keeps.
	searchesMax = 8
)

// readerSearches holds a session's recent searches for the readers of a topic.
type readerSearches struct {
	mutex   sync.Mutex
	byTopic map[string]readerSearch
}

type readerSearch struct {
	readers    []admin.ListedGroup
	incomplete error
	expires    time.Time
}

func showConsumers(r *web.Request) error {
	topic := r.Name("topic")
	metadata, err := admin.ReadMetadata(r.Context(), r.Client(), topic)
	if err == nil {
		err = metadata.Topics[topic].Err
	}
	if err != nil {
		return web.Wrap("describe topic "+topic, err)
	}
	page := &groupListPage{Kind: groupKind, Topic: topic}
	if r.Live() {
		cache := web.State[readerSearches](r.Session)
		found, ok := cache.get(topic)
		if !ok {
			if found = findReaders(r, metadata.Topics[topic]); r.Context().Err() == nil {
				cache.put(topic, found)
			}
		}
		page.Incomplete = found.incomplete
		page.fill(r, found.readers)
	}
	return renderGroupPage(r,
		web.Page{Template: "consumers.html", Title: topic + " consumers", Data: page})
}

func findReaders(r *web.Request, topic kadm.TopicDetail) readerSearch {
	begin := time.Now()
	candidates, listErr := listGroups(r)
	readers, unchecked, err := lag.Readers(r.Context(), r.Client(), topic, candidates)
	found := readerSearch{readers: readers, incomplete: listErr}
	if unchecked > 0 {
		missing := &web.Error{Status: http.StatusServiceUnavailable,
			Message: "This list may be incomplete: " + units.Plural(int64(unchecked), "group") +
				" could not be checked.", Hint: "The search reached its limit."}
		if err != nil {
			missing.Hint = web.Explain(err).Message
		}
		found.incomplete = cmp.Or[error](listErr, missing)
	}
	lifetime := min(searchReuse*time.Since(begin), 30*time.Second)
	if found.incomplete != nil {
		// Cap the lifetime further, because a failed broker probably inflated the search's duration.
		lifetime = min(lifetime, 15*time.Second)
	}
	found.expires = time.Now().Add(lifetime)
	return found
}

func (s *readerSearches) get(topic string) (readerSearch, bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	maps.DeleteFunc(s.byTopic, func(_ string, x readerSearch) bool {
		return time.Now().After(x.expires)
	})
	found, ok := s.byTopic[topic]
	return found, ok
}

func (s *readerSearches) put(topic string, found readerSearch) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.byTopic == nil || len(s.byTopic) >= searchesMax {
		s.byTopic = map[string]readerSearch{}
	}
	s.byTopic[topic] = found
}
