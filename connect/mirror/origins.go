package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/connect"
	"odradek/internal/schema/serde"
)

// origins finds the schema IDs that do not mean in the target's registry what they mean in the
// source's. A copy with such an ID gets a serde.Origin, so that readers find its schema or fail.
type origins struct {
	*link
	sourceTopic, targetTopic string
	context                  string

	mutex      sync.Mutex
	registries registryPair
	warned     map[string]bool // by topic
	// standby is set if this connector copies the source's registry into the target's.
	standby bool
	// The other fields last until the next refresh.
	known map[schemaUse]serde.Origin
	// readFor holds the offset below which each partition's records precede the latest read.
	readFor map[*partition]int64
}

type schemaUse struct {
	topic string
	key   bool
	id    int
}

// originHeader belongs to the copy of the record at an offset.
type originHeader struct {
	connect.Header
	offset int64
}

func newOrigins(l *link) *origins {
	return &origins{link: l, context: "." + cmp.Or(l.names.sourceAlias, "source"),
		sourceTopic: l.task.Config.String("source.schemas.topic"),
		targetTopic: l.task.Config.String("target.schemas.topic"),
		warned:      map[string]bool{},
		known:       map[schemaUse]serde.Origin{},
		readFor:     map[*partition]int64{}}
}

// expire makes the next lookup read both registries again.
func (o *origins) expire() {
	clear(o.known)
	clear(o.readFor)
}

// addHeaders sets r.origins. It may be called concurrently for different partitions.
func (o *origins) addHeaders(ctx context.Context, r *run) (err error) {
	if !o.source.Topics.Has(o.sourceTopic) || !o.target.Topics.Has(o.targetTopic) {
		return nil
	}
	var values []byte
	var latest [2]struct { // for keys and for values
		id     int
		origin serde.Origin
	}
	for _, record := range r.records {
		for part, data := range [...][]byte{record.Key, record.Value} {
			key := part == 0
			header := serde.Header(record.Headers, key)
			id := serde.ID(data, header)
			if id <= 0 || record.Attrs.IsControl() {
				continue
			}
			use := &latest[part]
			if id != use.id {
				use.id = id
				if use.origin, err = o.find(ctx, r, schemaUse{record.Topic, key, id}); err != nil {
					return err
				}
			}
			// The origin from an earlier mirror stays valid.
			if use.origin.Context == "" || serde.OriginOf(record.Headers, key, data).Context != "" {
				continue
			}
			if values == nil {
				size := len(use.origin.Append(nil, data, header))
				values = make([]byte, 0, size*len(r.records))
				r.origins = make([]originHeader, 0, len(r.records))
			}
			start := len(values)
			values = use.origin.Append(values, data, header)
			added := connect.Header{Key: serde.OriginHeader(key), Value: slices.Clip(values[start:])}
			r.origins = append(r.origins, originHeader{added, record.Offset})
		}
	}
	return nil
}

// find returns the zero Origin if the registries agree on an ID, or the source's does not have it.
func (o *origins) find(ctx context.Context, r *run, use schemaUse) (serde.Origin, error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	origin, known := o.known[use]
	if known {
		return origin, nil
	}
	err := o.catchUp(ctx, r)
	original, found := o.registries.source.Find(serde.Subject(use.topic, use.key), use.id)
	if !found {
		return origin, err
	}
	local, taken := o.registries.target.Find("", use.id)
	if local != original && !o.standby {
		origin = serde.Origin{Fingerprint: original, Context: o.context}
		if taken {
			o.warn(use.topic, fmt.Sprintf("schema ID %d means another schema in the target's registry, "+
				"so other clients than Odradek's need the source's registry; or %s, and end their "+
				"registry URL with /contexts/%s", use.id, o.remedy(), o.context))
		}
	}
	o.known[use] = origin
	return origin, nil
}

// catchUp reads the registries, unless it has done so since the run's records were written.
func (o *origins) catchUp(ctx context.Context, r *run) error {
	last := r.records[len(r.records)-1].Offset
	if last < o.readFor[r.partition] {
		return nil
	}
	source, target := &o.registries.source, &o.registries.target
	err := source.catchUp(ctx, o.source.Log(o.sourceTopic, 0), o.target.ID)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		o.warn(o.sourceTopic, "cannot compare the schema IDs of the two clusters; grant Read on the "+
			"source's topic, or set source.schemas.topic to an empty value")
	} else if err != nil {
		return err
	}
	// After an error, more IDs count as different, which is safe.
	err = target.catchUp(ctx, o.target.Log(o.targetTopic, 0), o.source.ID)
	copied := o.names.selects(o.sourceTopic) && o.names.target(o.sourceTopic) == o.targetTopic
	o.standby = copied && err == nil && target.Conflict(&source.Catalog) == nil
	o.readFor[r.partition] = max(r.end, last+1)
	return nil
}

func (o *origins) warn(topic, message string) {
	if !o.warned[topic] {
		o.warned[topic] = true
		o.task.Logger.Warn(message, "topic", topic)
	}
}

func (o *origins) remedy() string {
	return "copy the schemas with `odradek schemas export --context .` and " +
		"`odradek schemas import --context " + o.context + "`"
}
