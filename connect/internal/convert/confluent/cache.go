package confluent

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

const (
	// cacheBytesMax bounds the memory of the schemas that a converter's cache refers to.
	cacheBytesMax = 256 << 20
	// textFactor estimates what a converter derives from a schema, as a multiple of its text.
	textFactor = 16
	entryBytes = 256 // the cost of an entry without a text
)

// cache holds what a converter has derived from schemas. When it is full, it is emptied.
type cache struct {
	byTopic  map[string]*lookups
	bySchema map[schemaKey]*writer
	// byText makes equal schemas at different addresses share one registration.
	byText   map[textKey]*writer
	bindings map[bindingKey]*binding
	checked  map[schemaKey]checkedUnits
	typed    map[unitsKey]*data.Schema
	bytes    int
}

// lookups are cached for each topic, because a replaced registry can give one topic's schema the ID
// that another topic's had.
type lookups struct {
	*serde.Serde
	expired time.Time // by the latest record that failed
}

type schemaKey struct {
	topic  string
	schema *data.Schema
}

type textKey struct{ topic, name, text string }

type bindingKey struct {
	entry   *serde.Entry
	message string
}

// writer is the subject and the definition for the records of one schema in one topic.
type writer struct {
	serde.Writer
	topic string
	name  string // of the message
	numbering
	last *binding
	err  error
}

// binding is a message of a registered schema.
type binding struct {
	mapping.Codec
	entry    *serde.Entry
	message  schema.Message
	acyclic  *data.Schema // the schema of a sink's records
	resolved resolution
	err      error
	// upgradeErr is set if records of other versions cannot be converted to this one.
	upgradeErr error
}

func newCache() cache {
	return cache{bySchema: map[schemaKey]*writer{}, byText: map[textKey]*writer{},
		bindings: map[bindingKey]*binding{}, byTopic: map[string]*lookups{},
		checked: map[schemaKey]checkedUnits{}, typed: map[unitsKey]*data.Schema{}}
}

func (c *cache) reserve(text string) {
	if c.bytes > cacheBytesMax {
		*c = newCache()
	}
	c.bytes += textFactor * (entryBytes + len(text))
}

func (c *converter) lookups(topic string) *lookups {
	l := c.byTopic[topic]
	if l == nil {
		c.reserve(topic)
		l = &lookups{Serde: serde.New(c.registry, serde.Options{})}
		c.byTopic[topic] = l
	}
	return l
}

var errSchemaless = errors.New("the record has no schema; register one and set " + useLatest +
	"=true and " + autoRegister + "=false, or use JsonConverter or StringConverter")

func (c *converter) writer(topic string, s *data.Schema) *writer {
	w := c.bySchema[schemaKey{topic, s}]
	if w != nil {
		return w
	}
	key, err := textKey{topic: topic}, errSchemaless
	if s != nil {
		key.text, key.name, err = c.format.Define(s)
	}
	switch {
	case c.latest || c.id >= 0:
		w = c.named(topic, key.name)
	case err != nil:
		w = &writer{err: err}
	default:
		w = c.define(key, s)
	}
	c.reserve(key.text)
	c.bySchema[schemaKey{topic, s}] = w
	return w
}

// named returns a writer without a definition.
func (c *converter) named(topic, name string) *writer {
	return c.define(textKey{topic: topic, name: name}, nil)
}

func (c *converter) define(key textKey, s *data.Schema) *writer {
	if w := c.byText[key]; w != nil {
		return w
	}
	w := &writer{topic: key.topic, name: key.name, Writer: serde.Writer{
		Definition: schema.Definition{Text: key.text},
		Register:   c.config.Bool(autoRegister), Normalize: c.config.Bool("normalize.schemas")}}
	w.IgnoreRules = c.role.Sink || c.config.Bool(ignoreRules) // bind checks a sink's
	w.Submit = c.submitter(w)
	if c.id >= 0 && !c.role.Sink {
		w.ID = c.id
	} else if c.latest {
		w.Version = schema.Latest
	}
	if c.kind != schema.Avro { // old registries know no other type, and reject the field
		w.Type = c.kind
	}
	if _, numbered := c.format.(mapping.Numbered); numbered {
		w.records = s
	}
	switch {
	case c.strategy == topicStrategy:
		w.Subject = serde.Subject(key.topic, c.role.Key)
	case key.name == "":
		w.err = errors.New("the subject name strategy needs a struct with a name; set one with the " +
			"SetSchemaMetadata transform, or use TopicNameStrategy")
	case c.strategy == recordStrategy:
		w.Subject = key.name
	default:
		w.Subject = key.topic + "-" + key.name
	}
	if key.text != "" && w.err == nil {
		if _, err := formats.Parse(schema.Source{Type: c.kind, Text: key.text}); err != nil {
			w.err = fmt.Errorf("the record's schema has no valid form in %s: %w", c.kind, err)
		}
	}
	c.reserve(key.text)
	c.byText[key] = w
	return w
}

func (c *converter) bind(entry *serde.Entry, message schema.Message) *binding {
	key := bindingKey{entry, message.Name()}
	if b := c.bindings[key]; b != nil {
		return b
	}
	b := &binding{entry: entry, message: message}
	if entry.Format() != c.kind {
		b.err = fmt.Errorf("its type is %s, not %s; use %s",
			entry.Format(), c.kind, classOfType[entry.Format()])
	} else if b.Codec, b.err = c.format.Compile(message); b.err == nil && c.role.Sink {
		b.acyclic, b.err = mapping.Acyclic(b.Schema())
	}
	if b.err != nil {
		b.err = fmt.Errorf("schema %d: %w", entry.ID, b.err)
	}
	if c.role.Sink && !c.config.Bool(ignoreRules) {
		b.err = cmp.Or(contract.CheckRead(entry.Version), b.err)
		b.upgradeErr = contract.CheckUpgrade(entry.Version)
	}
	c.reserve(entry.Text)
	c.bytes += entry.MemoryBytes()
	c.bindings[key] = b
	return b
}
