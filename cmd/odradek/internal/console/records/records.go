package records

import (
	"context"
	"embed"
	"errors"
	"html/template"
	"net/http"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/console/web"
)

// Limits on concurrent operations, over all sessions. They bound memory: each reader or export
// holds fetch responses and one decompressed batch. Exports can take minutes, so they do not count
// as readers.
const (
	readersMax   = 6
	exportsMax   = 2
	downloadsMax = 4
	producersMax = 4
)

//go:embed *.html *.css *.js
var files embed.FS

var functions = template.FuncMap{"choices": func(name string) []choice { return choices[name] }}

// browser holds what all sessions share.
type browser struct {
	readers, exports, downloads, producers slots
	registry                               *web.RegistryConfig
}

// Register adds the section's routes. config is nil if there is no schema registry.
func Register(router *web.Router, config *web.RegistryConfig) {
	b := &browser{make(slots, readersMax), make(slots, exportsMax),
		make(slots, downloadsMax), make(slots, producersMax), config}
	section := router.Section("records", files, functions)
	section.Handle("GET /topics/{topic}", b.list)
	section.Handle("GET /topics/{topic}/records/{partition}/{offset}", b.detail)
	section.Handle("GET /topics/{topic}/records/{partition}/{offset}/{part}", b.download)
	section.Stream("GET /topics/{topic}/export", b.export)
	section.Handle("GET /topics/{topic}/produce", b.produceForm)
	section.Handle("POST /topics/{topic}/produce", b.produce)
}

// slots is a counting semaphore.
type slots chan struct{}

// acquire takes a slot. It fails if none becomes free within half of the request's timeout.
func (s slots) acquire(r *web.Request) error {
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/2)
	defer cancel()
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return web.Errorf(http.StatusServiceUnavailable,
			"The console is busy: it serves %d such requests at a time. Retry shortly.", cap(s))
	}
}

func (s slots) release() { <-s }

// openTopic looks up the offsets of the topic in the request's path.
func openTopic(r *web.Request, partition int32, committed bool) (*scanTopic, error) {
	const nameBytesMax = 249
	name, client := r.Name("topic"), r.Client()
	if name == "" || len(name) > nameBytesMax {
		return nil, web.NotFound("The topic does not exist.")
	}
	cluster := scanCluster{Any: client, Timeout: r.Timeout(),
		Broker: func(id int32) kmsg.Requestor { return client.Broker(int(id)) }}
	topic, err := openScanTopic(r.Context(), cluster, name, partition, committed)
	if errors.Is(err, errNoPartition) {
		return nil, web.NotFound("Topic %s has no partition %d.", name, partition)
	}
	return topic, web.Wrap("read topic "+name, err)
}
