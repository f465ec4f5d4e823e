package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/schema"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

// integerBytes is the size of a big-endian int64. From 1<<24 on, it appears to have a schema ID.
const integerBytes = 8

// unknownMax bounds origins.unknown.
const unknownMax = 1 << 16

// errNewRegistry pauses a partition until the next refresh.
var errNewRegistry = fmt.Errorf("the topic of the source's schema registry is not listed yet: %w",
	kerr.LeaderNotAvailable)

// origins finds the schema IDs that do not mean in the target's registry what they mean in the
// source's. A copy with such an ID gets a serde.Origin, so that readers find its schema or fail.
// The copies in a cluster with a standby registry can have one too.
type origins struct {
	*link
	sourceTopic, targetTopic string
	context                  string
	// unassigned is for an ID that neither registry has now. The target's may assign it later.
	unassigned *foreignSchema

	mutex      sync.Mutex
	registries registryPair
	warned     sync.Map // by topic
	// current is set if the registries were read after the latest poll, with the result readErr.
	current bool
	readErr error

	// The other fields last until the next refresh.
	denied bool
	known  map[schemaUse]*foreignSchema
	// unknown has IDs that cause no further read, if they start a possible integer or the source has
	// no registry.
	unknown map[schemaUse]bool
	// readFor holds the offset below which each partition's records precede the latest read.
	readFor map[*partition]int64
}

type schemaUse struct {
	topic string
	key   bool
	id    int
}

// foreignSchema is a schema of the source that the target does not have under the same ID.
type foreignSchema struct {
	header []byte // still to be sealed
	format schema.Type
	parse  func() (schema.Schema, error)
	warn   func()
}

// originChange gives the foreign schemas of the keys and the values of a run, from an offset on.
type originChange struct {
	offset  int64
	schemas [2]*foreignSchema
}

func newOrigins(l *link) *origins {
	o := &origins{link: l, context: "." + cmp.Or(l.names.sourceAlias, "source"),
		sourceTopic: l.task.Config.String("source.schemas.topic"),
		targetTopic: l.task.Config.String("target.schemas.topic"),
		known:       map[schemaUse]*foreignSchema{},
		unknown:     map[schemaUse]bool{},
		readFor:     map[*partition]int64{}}
	o.unassigned = newForeignSchema(serde.Origin{Context: o.context}, schema.Source{}, func() {})
	return o
}

// expire makes the next lookup read both registries again.
func (o *origins) expire() {
	o.denied = false
	clear(o.known)
	clear(o.unknown)
	clear(o.readFor)
}

// mark sets r.origins. It may be called concurrently for different partitions.
func (o *origins) mark(ctx context.Context, r *run) (err error) {
	if o.sourceTopic == "" || o.targetTopic == "" {
		return nil
	}
	var previous [2]*foreignSchema
	var latest [2]struct {
		id      int
		integer bool
		schema  *foreignSchema
	}
	for _, record := range r.records {
		var schemas [2]*foreignSchema
		described := hasSchemaHeaders(record)
		for part, data := range [...][]byte{record.Key, record.Value} {
			key := part == 0
			var header []byte
			if described {
				if serde.OriginOf(record.Headers, key, data).Context != "" {
					continue // the origin from an earlier mirror stays valid
				}
				header = serde.Header(record.Headers, key)
			}
			id := serde.ID(data, header)
			if id <= 0 || record.Attrs.IsControl() {
				continue
			}
			integer := header == nil && len(data) == integerBytes
			use := &latest[part]
			if id != use.id || integer != use.integer {
				use.id, use.integer = id, integer
				use.schema, err = o.find(ctx, r, schemaUse{record.Topic, key, id}, integer)
				if err != nil {
					return err
				}
			}
			if use.schema == nil || integer && !use.schema.fits(data) {
				continue
			}
			schemas[part] = use.schema
			if use.schema != previous[part] {
				use.schema.warn()
			}
		}
		if schemas != previous {
			previous = schemas
			r.origins = append(r.origins, originChange{record.Offset, schemas})
		}
	}
	return nil
}

// hasSchemaHeaders reports whether a record may have a header with a schema ID or an origin.
func hasSchemaHeaders(r *kgo.Record) bool {
	for i := range r.Headers {
		name := r.Headers[i].Key
		if strings.HasPrefix(name, serde.ValueHeader) || strings.HasPrefix(name, serde.KeyHeader) {
			return true
		}
	}
	return false
}

// fits reports whether a key or value may have been written with the schema.
func (f *foreignSchema) fits(data []byte) bool {
	parsed, err := f.parse()
	return err != nil || serde.Fits(parsed, f.format, data)
}

// appendOrigins adds the origin headers of a copy. The records of a run must come in order.
// described is the result of hasSchemaHeaders.
func (s *source) appendOrigins(polled *run, r *kgo.Record, described bool) {
	for len(polled.origins) > 1 && polled.origins[1].offset <= r.Offset {
		polled.origins = polled.origins[1:]
	}
	if len(polled.origins) == 0 || polled.origins[0].offset > r.Offset {
		return
	}
	for part, foreign := range &polled.origins[0].schemas {
		if foreign == nil {
			continue
		}
		key := part == 0
		data := r.Value
		if key {
			data = r.Key
		}
		start := len(s.headerBytes)
		s.headerBytes = append(s.headerBytes, foreign.header...)
		value := slices.Clip(s.headerBytes[start:])
		var id []byte
		if described {
			id = serde.Header(r.Headers, key)
		}
		schema.SealOrigin(value, data, id)
		s.headers = append(s.headers, connect.Header{Key: serde.OriginHeader(key), Value: value})
	}
}

// find returns nil if the registries agree on an ID, or the source's has never assigned it.
func (o *origins) find(
	ctx context.Context, r *run, use schemaUse, integer bool,
) (*foreignSchema, error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if foreign, known := o.known[use]; known {
		return foreign, nil
	}
	var err error
	unlikely := integer || !o.source.Topics.Has(o.sourceTopic)
	if !unlikely || !o.unknown[use] {
		err = o.catchUp(ctx, r)
	}
	source := &o.registries.source
	subject := serde.Subject(use.topic, use.key)
	original, found := source.Find(subject, use.id)
	if !found {
		original, found = source.FindDeleted(subject, use.id)
	}
	if found {
		o.known[use] = o.compare(use, original)
		return o.known[use], nil
	}
	if err == nil && source.HasLost(use.id) {
		if local, taken := o.registries.target.Find("", use.id); taken {
			o.known[use] = o.lost(use, local)
			return o.known[use], nil
		}
		if !integer {
			return o.unassigned, nil
		}
	}
	if unlikely && err == nil && len(o.unknown) < unknownMax {
		o.unknown[use] = true
	}
	return nil, err
}

func (o *origins) compare(use schemaUse, original schema.Source) *foreignSchema {
	origin := serde.Origin{Fingerprint: serde.FingerprintOf(original), Context: o.context}
	local, taken := o.registries.target.Find("", use.id)
	if taken && serde.FingerprintOf(local) == origin.Fingerprint {
		return nil
	}
	warn := func() {
		if taken {
			o.warn(use.topic, fmt.Sprintf("schema ID %d means another schema in the target's registry, "+
				"so other clients than Odradek's need the source's registry; or %s, and end their "+
				"registry URL with /contexts/%s", use.id, o.remedy(), o.context))
		}
	}
	return newForeignSchema(origin, original, warn)
}

// lost describes an ID that the source's registry no longer has. Its origin matches no schema, so
// readers fail as they do in the source, instead of using the target's.
func (o *origins) lost(use schemaUse, local schema.Source) *foreignSchema {
	return newForeignSchema(serde.Origin{Context: o.context}, local, func() {
		o.warn(use.topic, fmt.Sprintf("the source's registry lacks schema ID %d, so other clients than "+
			"Odradek's would decode its copies with the target's schema", use.id))
	})
}

// newForeignSchema takes the schema that tells its records from integers.
func newForeignSchema(origin serde.Origin, s schema.Source, warn func()) *foreignSchema {
	return &foreignSchema{header: origin.Append(nil, nil, nil), format: s.Type,
		parse: sync.OnceValues(func() (schema.Schema, error) { return formats.Parse(s) }),
		warn:  sync.OnceFunc(warn)}
}

// catchUp reads the registries, unless it has done so since the run's records were written.
func (o *origins) catchUp(ctx context.Context, r *run) error {
	last := r.records[len(r.records)-1].Offset
	if o.denied || last < o.readFor[r.partition] {
		return nil
	}
	if !o.current {
		o.current = true
		o.readErr = o.read(ctx)
	}
	if o.readErr == nil {
		o.readFor[r.partition] = max(r.end, last+1)
	}
	return o.readErr
}

func (o *origins) read(ctx context.Context) error {
	err := o.readSource(ctx)
	o.denied = errors.Is(err, kerr.TopicAuthorizationFailed)
	if o.denied {
		o.warn(o.sourceTopic, "cannot compare the schema IDs of the two clusters; grant Read on the "+
			"source's topic and restart the connector, or set source.schemas.topic to an empty value")
	} else if err != nil {
		return err
	}
	if !o.source.Topics.Has(o.sourceTopic) {
		return nil
	}
	// After an error, more IDs count as different, which is safe. So they do in a target without a
	// registry, which may get one later.
	if o.target.Topics.Has(o.targetTopic) {
		_ = o.registries.target.catchUp(ctx, o.target.Log(o.targetTopic, 0), nil)
	} else {
		o.registries.target = registryReader{}
	}
	return nil
}

func (o *origins) readSource(ctx context.Context) error {
	if o.source.Topics.Has(o.sourceTopic) {
		return o.registries.source.catchUp(ctx, o.source.Log(o.sourceTopic, 0), nil)
	}
	o.registries.source = registryReader{}
	created, err := o.source.Exists(ctx, o.sourceTopic)
	if created {
		return errNewRegistry
	}
	return err
}

func (o *origins) warn(topic, message string) {
	if _, warned := o.warned.LoadOrStore(topic, true); !warned {
		o.task.Logger.Warn(message, "topic", topic)
	}
}

func (o *origins) remedy() string {
	return "copy the schemas with `odradek schemas export --context .` and " +
		"`odradek schemas import --context " + o.context + "`"
}
