package serde

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"odradek/schema"
	"odradek/schema/formats"
)

// Serde resolves the schemas of records. It is safe for concurrent use.
//
// Test its errors with schema.Outage first: all others are about the record or its schema.
type Serde struct {
	registry schema.Registry
	options  *Options
	cache    *Cache
}

// Options are optional settings of a Serde.
type Options struct {
	// Now is the clock of the cache. The default is time.Now.
	Now func() time.Time
	// MissTTL is how long an unknown schema or an outage is remembered. It suits viewers, which would
	// otherwise send a request for each record that happens to begin with a zero byte.
	MissTTL time.Duration
	// Cache, if set, is shared with other Serdes, so that one bound covers the memory of all.
	Cache *Cache
}

// Entry is a registered, parsed schema. It is immutable. A lookup returns the same pointer while
// its result stays cached and unchanged, so callers can cache their own work by it.
type Entry struct {
	schema.Version
	Schema schema.Schema
	// Scope is the subject or context of the lookup.
	Scope string

	source schema.Source
}

// Payload is a key or value without its prefix.
type Payload struct {
	*Entry
	Message schema.Message
	Data    []byte // aliases the record
}

// New returns a Serde with an empty cache.
func New(registry schema.Registry, options Options) *Serde {
	if options.Now == nil {
		options.Now = time.Now
	}
	return &Serde{registry: registry, options: &options, cache: cmp.Or(options.Cache, &Cache{})}
}

// Subject returns the subject of a topic's keys or values under the default naming strategy.
func Subject(topic string, key bool) string {
	if key {
		return topic + "-key"
	}
	return topic + "-value"
}

// Open finds the schema of a key or value. The subject, which can be empty, selects the context.
// The header is the result of Header.
//
// A prefix with the unknown ID 0 gives ErrNoSchema: small big-endian integers begin like that, and
// registries number their schemas from 1.
func (s *Serde) Open(ctx context.Context, subject string, data, header []byte) (Payload, error) {
	return s.OpenFrom(ctx, Origin{}, subject, data, header)
}

// OpenFrom is like Open for data that a mirror may have copied. It fails with schema.ErrNotFound
// rather than use another schema than that of the origin.
func (s *Serde) OpenFrom(
	ctx context.Context, origin Origin, subject string, data, header []byte,
) (Payload, error) {
	frame := data
	if header != nil {
		frame = header
	}
	name, rest, err := cutIdentifier(frame)
	if err != nil {
		return Payload{}, err
	}
	entry, err := s.original(ctx, subject, name, origin)
	if header == nil && name == (identifier{}) && errors.Is(err, schema.ErrNotFound) {
		return Payload{}, ErrNoSchema
	} else if err != nil {
		return Payload{}, err
	}
	var indexes []int
	if entry.Format() == schema.Protobuf {
		if indexes, rest, err = cutIndexes(rest); err != nil {
			return Payload{}, fmt.Errorf("%s: %w", name, err)
		}
	}
	message, err := entry.Schema.MessageAt(indexes)
	if err != nil {
		return Payload{}, fmt.Errorf("%s: %w", name, err)
	}
	if header != nil {
		rest = data
	}
	return Payload{entry, message, rest}, nil
}

// AppendJSON appends the payload as one line of JSON.
func (p Payload) AppendJSON(dst []byte) ([]byte, error) { return p.Message.Decode(dst, p.Data) }

// Encode appends the prefix and the payload for a JSON document. The message is of e.Schema.
func (e *Entry) Encode(dst []byte, m schema.Message, document []byte) ([]byte, error) {
	return m.Encode(AppendPrefix(dst, e.ID, m), document)
}

// ByID returns the schema with an ID. The subject, which can be empty, selects the context.
func (s *Serde) ByID(ctx context.Context, subject string, id int) (*Entry, error) {
	return s.identified(ctx, subject, identifier{id: id})
}

func (s *Serde) identified(ctx context.Context, subject string, name identifier) (*Entry, error) {
	entry, err := s.get(ctx, key{subject: subject, identifier: name}, func() (schema.Version, error) {
		if name.guid != "" {
			return s.registry.ByGUID(ctx, name.guid)
		}
		return s.registry.ByID(ctx, subject, name.id)
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return entry, nil
}

// ByVersion returns a version of a subject, or schema.Latest.
func (s *Serde) ByVersion(ctx context.Context, subject string, version int) (*Entry, error) {
	if version == 0 { // the key of ID 0
		return nil, fmt.Errorf("%w: versions begin at 1", schema.ErrNotFound)
	}
	return s.get(ctx, key{subject: subject, version: version}, func() (schema.Version, error) {
		return s.registry.ByVersion(ctx, subject, version)
	})
}

// Source collects the imports of a definition in a subject, without the cache.
func Source(
	ctx context.Context, registry schema.Registry, subject string, d schema.Definition,
) (schema.Source, error) {
	return schema.Resolve(subject, d, func(subject string, version int) (schema.Definition, error) {
		v, err := registry.ByVersion(ctx, subject, version)
		return v.Definition, err
	})
}

func (s *Serde) get(
	ctx context.Context, k key, fetch func() (schema.Version, error),
) (*Entry, error) {
	k.owner = s.options
	return s.cache.get(ctx, k, func(old *Entry) (*Entry, error) {
		v, err := fetch()
		if err != nil {
			return nil, err
		}
		source, err := Source(ctx, s.registry, cmp.Or(v.Subject, k.subject), v.Definition)
		if err != nil {
			return nil, err
		}
		source.Stored = true
		if old != nil && old.ID == v.ID && old.Version.Version == v.Version &&
			reflect.DeepEqual(old.source, source) {
			return old, nil
		}
		parsed, err := formats.Parse(source)
		if err != nil {
			return nil, fmt.Errorf("%w: %v", ErrUnparsable, err) // err can refer to a syntax tree
		}
		return &Entry{Version: v, Schema: parsed, Scope: k.subject, source: source}, nil
	})
}
