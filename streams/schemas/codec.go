package schemas

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"

	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/formats"
	"odradek/schema/serde"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// Codec is a streams.Codec for values. It is safe for concurrent use. If its arguments are invalid,
// a topology that uses it fails to build, and its methods return the error.
type Codec[T any] struct {
	options
	registry *Registry
	client   schema.Registry
	serde    *serde.Serde
	subject  string
	kind     schema.Type
	err      error
	define   func(ctx context.Context, application string) (schema.Definition, error)

	application string   // set by ForInternalData
	internal    sync.Map // from an application to its *Codec[T]

	// These can need the registry, for references. Their first success is kept.
	format     lazy[format[T]]
	definition lazy[*serde.Writer]

	written      atomic.Pointer[written]
	decoders     sync.Map // from decoderKey to *decoder[T]
	decoderBytes atomic.Int64
}

// format converts between T and payloads.
type format[T any] interface {
	append(dst []byte, value T) ([]byte, error)
	// decoder returns the function that decodes payloads of a writer's message.
	decoder(writer schema.Message) (func(payload []byte) (T, error), error)
	// written returns the message of a registered schema that append encodes, and a description of
	// what in the schema decides the payload's bytes.
	written(registered schema.Schema) (_ schema.Message, layout string, _ error)
}

// written is the codec's own schema in the registry.
type written struct {
	entry  *serde.Entry
	prefix []byte
}

// The lengths of a prefix, without Protobuf's message indexes.
const idBytes, guidBytes = 5, 17

type decoderKey struct {
	id      [guidBytes]byte // as in the prefix
	message string
	origin  serde.Fingerprint
}

// decoderBytesMax bounds the memory of the schemas that a codec's decoders keep alive.
const decoderBytesMax = 128 << 20

type decoder[T any] struct {
	sum    [sha256.Size]byte // of the schema; it is all that remains of an evicted decoder
	entry  *serde.Entry
	decode func([]byte) (T, error)
	err    error
}

// lazy computes a value until that succeeds, possibly on several goroutines at once.
type lazy[V any] struct {
	compute func(context.Context) (V, error)
	value   atomic.Pointer[V]
}

func (l *lazy[V]) get(ctx context.Context) (V, error) {
	if l.value.Load() == nil {
		value, err := l.compute(ctx)
		if err != nil {
			return value, err
		}
		l.value.CompareAndSwap(nil, &value)
	}
	return *l.value.Load(), nil
}

func newCodec[T any](r *Registry, subject string, kind schema.Type, list []Option) *Codec[T] {
	c := &Codec[T]{registry: r, subject: subject, kind: kind}
	c.definition.compute = c.writer
	for _, option := range list {
		option(&c.options)
	}
	if _, name := schema.SplitSubject(subject); r == nil || r.open == nil {
		c.err = errors.New("the registry is nil; get one from schemas.Connect or schemas.InMemory")
	} else if name == "" {
		c.err = errors.New(`the subject is empty; pass one such as "orders-value"`)
	} else if c.sortFields && c.goFieldOrder {
		c.err = errors.New("SortKeyFields contradicts GoKeyFieldOrder; pass one of them")
	} else {
		c.ignoreRules = c.ignoreRules || r.ruleless
		c.client = r.open()
		c.serde = serde.New(c.client, serde.Options{Now: r.now})
	}
	return c
}

// withText completes a codec whose schema is a text.
func (c *Codec[T]) withText(text string, bind func(schema.Schema) (format[T], error)) *Codec[T] {
	d := schema.Definition{Type: c.kind, Text: text, References: c.references}
	c.define = func(context.Context, string) (schema.Definition, error) { return d, nil }
	c.format.compute = func(ctx context.Context) (format[T], error) {
		source, err := serde.Source(ctx, c.client, c.subject, d)
		if err != nil {
			return nil, err
		}
		parsed, err := formats.Parse(source)
		if err != nil {
			return nil, err
		}
		return bind(parsed)
	}
	if c.err == nil && len(c.references) == 0 {
		_, c.err = c.format.get(context.Background())
	}
	return c
}

func (c *Codec[T]) writer(ctx context.Context) (*serde.Writer, error) {
	d, err := c.define(ctx, c.application)
	w := &serde.Writer{Subject: c.subject, Definition: d,
		Register: !c.lookupOnly, Normalize: c.normalize, IgnoreRules: c.ignoreRules}
	if c.application != "" { // the rules of the codec's subject still apply
		w.Submit = func(ctx context.Context, d schema.Definition) (int, error) {
			v, err := c.findOrRegister(ctx, c.application, c.subject, d)
			return v.ID, err
		}
	}
	return w, err
}

// explainRule adds the remedy to an error about a rule.
func explainRule(err error) error {
	if errors.Is(err, contract.ErrRule) {
		return fmt.Errorf("%w; pass schemas.IgnoreRules to the codec to leave them as they are", err)
	}
	return err
}

// checkRead fails if the codec would skip a rule when it reads values of a schema.
func (c *Codec[T]) checkRead(entry *serde.Entry) error {
	if c.ignoreRules {
		return nil
	}
	return explainRule(contract.CheckRead(entry.Version))
}

// ownError marks an error that concerns the codec's own schema, and so no record.
func (c *Codec[T]) ownError(err error) error {
	err = fmt.Errorf("the schema of %v for subject %q: %w", reflect.TypeFor[T](), c.subject, err)
	if schema.Outage(err) {
		return task.Outage{Err: err}
	}
	return task.Unskippable(err)
}

func (c *Codec[T]) load(ctx context.Context) (f format[T], err error) {
	if err = c.err; err == nil {
		f, err = c.format.get(ctx)
	}
	if err != nil {
		return nil, c.ownError(err)
	}
	return f, nil
}

// register returns the format, and the codec's schema in the registry.
func (c *Codec[T]) register(ctx context.Context) (format[T], *written, error) {
	f, err := c.load(ctx)
	if err != nil {
		return nil, nil, err
	}
	var entry *serde.Entry
	writer, err := c.definition.get(ctx)
	if err == nil {
		entry, err = c.serde.ByWriter(ctx, writer)
	}
	if c.lookupOnly && errors.Is(err, schema.ErrNotFound) {
		err = fmt.Errorf("%w; register exactly this schema, or remove schemas.LookupOnly", err)
	}
	if err != nil {
		return nil, nil, c.ownError(explainRule(err))
	}
	w := c.written.Load()
	if w == nil || w.entry != entry {
		message, _, err := f.written(entry.Schema)
		if err != nil {
			return nil, nil, c.ownError(err)
		}
		w = &written{entry, serde.AppendPrefix(nil, entry.ID, message)}
		c.written.Store(w)
	}
	return f, w, nil
}

// Register registers the codec's schema now instead of at the first Append, or with [LookupOnly]
// looks it up, and returns its ID. It waits for an unavailable registry until ctx is done.
func (c *Codec[T]) Register(ctx context.Context) (id int, err error) {
	var w *written
	if err := c.registry.await(ctx, func() (err error) {
		_, w, err = c.register(ctx)
		return err
	}); err != nil {
		return 0, err
	}
	return w.entry.ID, nil
}

// Append implements streams.Codec. Equal values give equal bytes.
func (c *Codec[T]) Append(dst []byte, value T) ([]byte, error) {
	f, w, err := c.register(context.Background())
	if err != nil {
		return dst, err
	}
	return f.append(append(dst, w.prefix...), value)
}

// Decode implements streams.Codec.
func (c *Codec[T]) Decode(data []byte) (value T, err error) {
	f, err := c.load(context.Background())
	if err != nil {
		return value, err
	}
	origin, data := serde.CutOrigin(data)
	p, err := c.serde.OpenFrom(context.Background(), origin, c.subject, data, nil)
	switch {
	case schema.Outage(err):
		return value, task.Outage{Err: err}
	case errors.Is(err, serde.ErrUnparsable):
		return value, task.Unskippable(err)
	case errors.Is(err, serde.ErrNoSchema):
		return value, flow.SchemaError{Err: err}
	case err != nil:
		return value, c.schemaError(err)
	}
	decode, err := c.decoderOf(f, data, p, origin)
	if err != nil {
		return value, err
	}
	if value, err = decode(p.Data); err != nil {
		err = fmt.Errorf("schema %d: %w", p.ID, err)
	}
	return value, err
}

// decoderOf returns the function that decodes p, which is the payload of data.
func (c *Codec[T]) decoderOf(
	f format[T], data []byte, p serde.Payload, origin serde.Origin,
) (func([]byte) (T, error), error) {
	key := decoderKey{message: p.Message.Name(), origin: origin.Fingerprint}
	if copy(key.id[:], data); data[0] == 0 {
		clear(key.id[idBytes:])
	}
	cached, _ := c.decoders.Load(key)
	d, _ := cached.(*decoder[T])
	if d == nil || d.entry != p.Entry {
		sum := sha256.Sum256([]byte(p.Schema.Normalized()))
		if d != nil && d.sum != sum {
			return nil, task.Unskippable(fmt.Errorf("the registry now has another schema under the ID "+
				"%d, so older data would be misread; restore the registry with its IDs", p.ID))
		}
		if err := c.checkRead(p.Entry); err != nil {
			return nil, task.Unskippable(err)
		}
		c.reserve(int64(p.MemoryBytes()))
		d = &decoder[T]{sum: sum, entry: p.Entry}
		if d.err = c.checkFormat(p.Entry); d.err == nil {
			d.decode, d.err = f.decoder(p.Message)
		}
		c.decoders.Store(key, d)
	}
	if d.err != nil {
		return nil, c.schemaError(
			fmt.Errorf("schema %d does not fit %v: %w", p.ID, reflect.TypeFor[T](), d.err))
	}
	return d.decode, nil
}

// reserve evicts all decoders if one more would exceed their bound.
func (c *Codec[T]) reserve(bytes int64) {
	if c.decoderBytes.Add(bytes) <= decoderBytesMax {
		return
	}
	c.decoderBytes.Store(bytes)
	for key, d := range c.decoders.Range {
		c.decoders.Store(key, &decoder[T]{sum: d.(*decoder[T]).sum})
	}
}

// schemaError marks an error about the schema that data names. It is not held against the record,
// because with a wrong, new or restored registry it occurs for all records.
func (c *Codec[T]) schemaError(err error) error {
	if c.tolerant {
		return flow.SchemaError{Err: err}
	}
	return flow.SchemaError{Err: err, Remedy: "check that the registry is that of the topic's " +
		"producers, or pass schemas.TolerateSchemaErrors to the codec to treat this as a bad record"}
}

func (c *Codec[T]) checkFormat(entry *serde.Entry) error {
	if entry.Format() != c.kind {
		return fmt.Errorf("its type is %s, not %s", entry.Format(), c.kind)
	}
	return nil
}

// CheckCodec is for package streams. It returns why the codec cannot be used for keys or values.
func (c *Codec[T]) CheckCodec(key bool) error {
	switch {
	case c == nil:
		return errors.New("a codec is nil")
	case c.err != nil:
		return c.ownError(c.err)
	case key:
		return fmt.Errorf("the codec for subject %q would change the bytes of a key whenever its "+
			"schema ID changes; pin the ID with schemas.Key", c.subject)
	}
	return nil
}

// SchemaHeader is for package streams. It returns the header that can replace the prefix.
func (c *Codec[T]) SchemaHeader(key bool) string { return serde.HeaderName(key) }

// CodecName is for package streams, which records it to detect a change of format.
func (c *Codec[T]) CodecName(bool) string {
	if c == nil {
		return ""
	}
	return "registered " + string(c.kind)
}

// JSONType is for package streams, which records the fields of JSON values to detect a rename.
func (c *Codec[T]) JSONType() reflect.Type {
	if c == nil || c.kind != schema.JSON {
		return nil
	}
	return reflect.TypeFor[T]()
}
