package confluent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/contract"
	"odradek/schema/serde"
)

// converter implements convert.Remote.
type converter struct {
	config    connect.Config
	role      convert.Role
	kind      schema.Type
	format    mapping.Format
	strategy  string
	id        int // use.schema.id, or negative
	latest    bool
	projector mapping.Projector

	transport *http.Transport
	registry  *client.Client
	tail      convert.Tail // nil in a sink
	memory    *convert.Memory
	written   map[string]bool // the topics of this converter's records
	header    []byte          // see Header
	cache
}

func newConverter(
	config connect.Config, role convert.Role, t schema.Type, format mapping.Format,
) *converter {
	c := &converter{config: config, role: role, kind: t, format: format, cache: newCache(),
		memory: convert.NewMemory(nil), written: map[string]bool{},
		strategy: config.String("value.subject.name.strategy"),
		id:       config.Int(useID), latest: config.Bool(useLatest)}
	if role.Key {
		c.strategy = config.String("key.subject.name.strategy")
	}
	c.projector.ReplaceNull = !role.Sink && !config.Bool("ignore.default.for.nullables")
	c.projector.OmitVacant = t == schema.Protobuf
	c.projector.Resolve = role.Sink && t == schema.Avro
	if renamer, ok := format.(interface{ Rename(string) string }); ok {
		c.projector.Rename = renamer.Rename
	}
	return c
}

// Append implements convert.Remote.
func (c *converter) Append(
	ctx context.Context, dst []byte, topic string, v data.Value,
) ([]byte, error) {
	c.header = nil
	if v.Data == nil {
		return nil, nil
	}
	w := c.writer(topic, v.Schema)
	encoded, err := c.append(ctx, dst, w, v)
	if w.records == nil || !errors.Is(err, mapping.ErrNullList) {
		return encoded, err
	}
	encoded, flaggedErr := c.append(ctx, dst, c.withNullFlags(w, v.Schema), v)
	if errors.Is(flaggedErr, schema.ErrNotFound) { // only this record does not fit the subject
		return nil, err
	}
	return encoded, flaggedErr
}

func (c *converter) append(
	ctx context.Context, dst []byte, w *writer, v data.Value,
) ([]byte, error) {
	target, err := c.target(ctx, w)
	if err != nil {
		return nil, c.unusable(err)
	}
	c.header, err = c.checkUnits(w.topic, v.Schema, target)
	if err != nil {
		return nil, err
	}
	value, err := c.project(v, target, target.Schema())
	if err != nil {
		return nil, err
	}
	return target.Append(serde.AppendPrefix(dst, target.entry.ID, target.message), value)
}

// target returns the registered schema that a writer's records are converted to.
func (c *converter) target(ctx context.Context, w *writer) (*binding, error) {
	if w.err != nil {
		return nil, w.err
	}
	entry, err := c.lookUp(ctx, w)
	if err != nil {
		return nil, fmt.Errorf("subject %s: %w", w.Subject, err)
	}
	if w.last == nil || w.last.entry != entry {
		if err := c.rememberVersions(ctx, w, entry.ID); err != nil {
			return nil, fmt.Errorf("subject %s: %w", w.Subject, err)
		}
		message, err := entry.Schema.Message(w.name)
		if err != nil { // the names of a selected schema can differ from the source's
			if message, err = entry.Schema.Message(""); err != nil {
				return nil, err
			}
		}
		w.last = c.forKeys(c.bind(entry, message), w.topic)
	}
	return w.last, w.last.err
}

func (c *converter) lookUp(ctx context.Context, w *writer) (entry *serde.Entry, err error) {
	switch lookups := c.lookups(w.topic); {
	case c.id >= 0 || c.latest:
		entry, err = lookups.ByWriter(ctx, &w.Writer)
	default:
		entry, err = c.lookUpOwn(ctx, w, lookups)
	}
	switch {
	case errors.Is(err, schema.ErrNotFound):
		return nil, fmt.Errorf("%w; register the schema, or check %s and %s",
			err, urlSetting, autoRegister)
	case errors.Is(err, schema.ErrRejected):
		return nil, fmt.Errorf("%w; change the subject's compatibility level or mode, or the source",
			err)
	}
	return entry, err
}

func (c *converter) project(v data.Value, b *binding, to *data.Schema) (any, error) {
	value, err := c.projector.Project(v, to)
	switch {
	case err == nil:
		return value, nil
	case mapping.IsMismatch(err) && c.role.Sink: // its transforms run later
		return nil, c.unusable(fmt.Errorf("the record does not match schema %d: %w; register a "+
			"version that matches, or remove %s", b.entry.ID, err, useLatest))
	case mapping.IsMismatch(err):
		return nil, c.unusable(fmt.Errorf("the record does not match schema %d: %w; register a "+
			"version that matches, or adapt the record with a transform", b.entry.ID, err))
	}
	return nil, fmt.Errorf("schema %d: %w", b.entry.ID, err)
}

// recheckInterval bounds the lookups that a topic's bad records cause.
const recheckInterval = time.Second

// Decode implements convert.Remote.
func (c *converter) Decode(
	ctx context.Context, raw []byte, topic string, headers []connect.Header,
) (data.Value, error) {
	v, err := c.decodeOrRecheck(ctx, raw, topic, headers)
	for _, h := range slices.Backward(headers) {
		if err == nil && h.Key == c.unitsHeader() {
			return c.addUnits(v, raw, h.Value)
		}
	}
	return v, err
}

// decodeOrRecheck gives a record a second attempt, because it can fail for an outdated lookup, such
// as that of the latest version.
func (c *converter) decodeOrRecheck(
	ctx context.Context, raw []byte, topic string, headers []connect.Header,
) (data.Value, error) {
	v, err := c.decode(ctx, raw, topic, headers)
	if err == nil || schema.Outage(err) || errors.Is(err, serde.ErrNoSchema) {
		return v, err
	}
	l := c.lookups(topic)
	if time.Since(l.expired) < recheckInterval {
		return v, err
	}
	l.Expire()
	v, err = c.decode(ctx, raw, topic, headers)
	l.expired = time.Now()
	return v, err
}

func (c *converter) decode(
	ctx context.Context, raw []byte, topic string, headers []connect.Header,
) (v data.Value, err error) {
	if raw == nil {
		return v, nil
	}
	origin := serde.OriginOf(headers, c.role.Key, raw)
	payload, err := c.lookups(topic).OpenFrom(ctx, origin, "", raw, serde.Header(headers, c.role.Key))
	if err != nil {
		return v, c.explain(err)
	}
	b := c.bind(payload.Entry, payload.Message)
	if b.err != nil {
		return v, c.unusable(b.err)
	}
	codec := b.Codec
	if c.latest {
		written := b
		if b, err = c.target(ctx, c.named(topic, payload.Message.Name())); err != nil {
			return v, c.unusable(err)
		}
		if b.upgradeErr != nil && b.entry.ID != payload.ID {
			return v, c.unusable(b.upgradeErr)
		}
		if codec, err = c.resolve(written, b); err != nil {
			return v, c.unusable(err)
		}
	}
	if v, err = codec.Decode(payload.Data); err != nil {
		return v, fmt.Errorf("schema %d: %w", payload.ID, err)
	}
	if v.Schema == b.acyclic || v.Schema == nil && mapping.IsDocument(b.acyclic) {
		return v, nil
	}
	if v.Schema != b.Schema() && b.Schema() != b.acyclic {
		// The recursive parts must have the new version before they become JSON text.
		if v.Data, err = c.project(v, b, b.Schema()); err != nil {
			return v, err
		}
		v.Schema = b.Schema()
	}
	value, err := c.project(v, b, b.acyclic)
	return data.Value{Schema: b.acyclic, Data: value}, err
}

// explain classifies a failure to find the schema of a record. An unknown ID is not held against
// the record, because a wrong, new or restored registry knows none of a topic's IDs.
func (c *converter) explain(err error) error {
	switch {
	case errors.Is(err, serde.ErrNoSchema):
		return fmt.Errorf("%w; use the converter that matches the topic's format", err)
	case errors.Is(err, schema.ErrNotFound):
		return c.unusable(fmt.Errorf("%w; check that %s is the registry of the topic's producers",
			err, urlSetting))
	case errors.Is(err, serde.ErrUnparsable), errors.Is(err, schema.ErrReference),
		errors.Is(err, schema.ErrRejected):
		return c.unusable(err)
	}
	return err
}

// unusable marks an error that is about a schema, unless it is an outage.
func (c *converter) unusable(err error) error {
	if errors.Is(err, contract.ErrRule) { // a skipped record could be logged in clear
		return fmt.Errorf("%w: %w; to leave the values as they are, set the converter's %s=true",
			convert.ErrSchema, err, ignoreRules)
	}
	if schema.Outage(err) || c.config.Bool(tolerateSchema) {
		return err
	}
	return fmt.Errorf("%w: %w (errors.tolerance=all skips such records only with the converter's "+
		"%s=true)", convert.ErrSchema, err, tolerateSchema)
}
