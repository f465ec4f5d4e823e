package pipeline

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/transform"
	"odradek/schema"
)

// bufferBytesMax bounds the buffer that a converter keeps between records.
const bufferBytesMax = 1 << 20

// Pipeline converts and transforms the records of one task. It is not safe for concurrent use.
type Pipeline struct {
	// Logger, if set, receives each distinct warning of a transform or converter once.
	Logger *slog.Logger
	// Catalog and Samples, if set, can show that a record rightly lacks a field to hide.
	Catalog Catalog
	Samples Samples

	key, value converter
	fillers    transform.FillerRemover
	steps      []step
	origin     connect.Origin // of a source's current record
	// appliesTruncates is set for a sink that can tell an unwrapped truncate event from a tombstone.
	appliesTruncates bool
}

// Error is the failure of one stage for one record.
type Error struct {
	Stage string // KEY_CONVERTER, VALUE_CONVERTER or TRANSFORMATION
	Class string
	Err   error
}

// Error implements error.
func (e *Error) Error() string {
	stage := strings.ReplaceAll(strings.ToLower(e.Stage), "_", ".")
	return fmt.Sprintf("%s %s: %v", stage, simpleName(e.Class), e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Tolerable reports whether errors.tolerance applies to an error of Encode or Decode. It does not
// if the registry or a schema is at fault, because every record would then be skipped.
func Tolerable(err error) bool { return !schema.Outage(err) && !errors.Is(err, convert.ErrSchema) }

// New returns a pipeline with its own caches.
func (s *Spec) New() *Pipeline { return &parse(s.Plugin, s.values).pipeline }

// Open prepares the converters that use a schema registry. It sends no request.
func (p *Pipeline) Open(access connect.Access) error {
	for _, c := range []*converter{&p.key, &p.value} {
		if c.remote == nil {
			continue
		}
		if err := c.remote.Open(access); err != nil {
			return &Error{c.stage, c.class, err}
		}
	}
	return nil
}

// UseHistory gives a source's converters access to the records of its topics, and to their notes.
func (p *Pipeline) UseHistory(tail convert.Tail, memory *convert.Memory) {
	for _, c := range []*converter{&p.key, &p.value} {
		if c.remote != nil {
			c.remote.UseTail(tail)
			c.remote.UseMemory(memory)
		}
	}
}

// Close releases the connections to schema registries.
func (p *Pipeline) Close() {
	for _, c := range []*converter{&p.key, &p.value} {
		if c.remote != nil {
			c.remote.Close()
		}
	}
}

// Encode transforms a source's record in place and, unless a transform drops it, returns its key
// and value. They are valid until the next call. Any error is an *Error.
func (p *Pipeline) Encode(
	ctx context.Context, r *connect.Record,
) (key, value []byte, keep bool, err error) {
	p.origin.Topic = r.Topic
	p.origin.Offset = connect.NoOffset
	if keep, err = p.transform(ctx, r, &p.origin); !keep {
		return nil, nil, false, err
	}
	if key, err = p.key.encode(ctx, r, r.Key); err == nil {
		value, err = p.value.encode(ctx, r, r.Value)
	}
	return key, value, err == nil, err
}

// Decode fills r.Record from r.Origin, and reports whether the transforms keep it. Any error is an
// *Error.
func (p *Pipeline) Decode(ctx context.Context, r *connect.SinkRecord) (keep bool, err error) {
	if err := p.convert(ctx, r); err != nil {
		return false, err
	}
	keep, err = p.transform(ctx, &r.Record, &r.Origin)
	if r.Value.Data == nil && !p.appliesTruncates && transform.IsTruncate(&r.Record) {
		return false, err
	}
	return keep, err
}

func (p *Pipeline) convert(ctx context.Context, r *connect.SinkRecord) (err error) {
	o := &r.Origin
	r.Record = connect.Record{Topic: o.Topic, Partition: o.Partition, HasPartition: true,
		Headers: o.Headers, Time: o.Time}
	key, value := o.Key, o.Value
	if len(key) == 0 && exact.HasTruncate(o.Headers) { // in a compacted topic, empty stands for null
		key = nil
		if len(value) == 0 {
			value = nil
		}
	}
	if r.Key, err = p.key.decode(ctx, o, key); err != nil {
		return &Error{p.key.stage, p.key.class, p.key.explain(o, key, err)}
	}
	if r.Value, err = p.value.decode(ctx, o, value); err != nil {
		return &Error{p.value.stage, p.value.class, p.value.explain(o, value, err)}
	}
	p.checkFirstString(&p.key, o, key)
	p.checkFirstString(&p.value, o, value)
	if p.value.remote != nil {
		p.fillers.Apply(&r.Record)
	}
	return nil
}

func (p *Pipeline) transform(
	ctx context.Context, r *connect.Record, o *connect.Origin,
) (bool, error) {
	changesKey := len(p.steps) > 1 && transform.ChangesKey(r)
	var applied transform.Chain // only with changesKey
	truncates := len(p.steps) > 0 && transform.IsTruncate(r)
	for i := range p.steps {
		s := &p.steps[i]
		if truncates && transform.SparesTruncate(s.class, r) {
			continue
		}
		keep := false
		var err error
		if !truncates {
			err = p.checkRequired(ctx, i, r, o)
		}
		if err == nil && changesKey && s.selects(r, o.Offset) {
			applied = append(applied, s.link())
		}
		if err == nil {
			keep, err = s.run(r, o.Offset)
		}
		if warning, ok := err.(transform.Warning); ok {
			p.warn(s, warning, r.Topic)
			err = nil
		}
		if err != nil && truncates {
			err = transform.ExplainTruncate(err)
		}
		if err != nil {
			return false, &Error{"TRANSFORMATION", s.class, fmt.Errorf("%s: %w", s.alias, err)}
		} else if !keep {
			return false, nil
		}
		if len(applied) > 1 {
			applied.HideFormerKey(r)
		}
	}
	return true, nil
}

func (p *Pipeline) warn(s *step, warning transform.Warning, topic string) {
	if p.Logger != nil && !slices.Contains(s.warned, warning) {
		s.warned = append(s.warned, warning)
		p.Logger.Warn(string(warning), "transform", s.alias, "topic", topic)
	}
}

// instance is a configured transform or predicate.
type instance struct {
	class    string
	settings []connect.Setting
	config   connect.Config
	apply    transform.Func
}

type step struct {
	instance
	alias     string
	predicate instance
	negate    bool
	warned    []transform.Warning
	required  transform.Requirement
	evidence  map[string]*evidence // by topic
	// followsRenames is set if a field's name here may not be that in the Catalog.
	followsRenames bool
}

// link returns the step for a transform.Chain.
func (s *step) link() transform.Step { return transform.Step{Class: s.class, Config: s.config} }

// selects reports whether run would apply the transform.
func (s *step) selects(r *connect.Record, offset int64) bool {
	if s.predicate.apply == nil {
		return true
	}
	matches, err := s.predicate.apply(r, offset)
	return err == nil && matches != s.negate
}

func (s *step) run(r *connect.Record, offset int64) (keep bool, err error) {
	if s.predicate.apply != nil {
		if matches, err := s.predicate.apply(r, offset); err != nil || matches == s.negate {
			return true, err
		}
	}
	return s.apply(r, offset)
}

// converter has either a local or a remote implementation.
type converter struct {
	local        convert.Converter
	remote       convert.Remote
	stage, class string
	isKey        bool
	checked      bool // by checkFirstString
	buffer       []byte
	// omitsSchemas is set if the schemas of values are neither written nor registered.
	omitsSchemas bool
}

func (c *converter) decode(ctx context.Context, o *connect.Origin, raw []byte) (data.Value, error) {
	if c.remote != nil {
		return c.remote.Decode(ctx, raw, o.Topic, o.Headers)
	}
	return c.local.Decode(raw)
}

// encode converts v, the key or the value of r, and adds any header that the result needs.
func (c *converter) encode(
	ctx context.Context, r *connect.Record, v data.Value,
) (encoded []byte, err error) {
	if c.buffer == nil {
		c.buffer = []byte{}
	}
	if c.remote != nil {
		encoded, err = c.remote.Append(ctx, c.buffer, r.Topic, v)
		if h := c.remote.Header(); h.Value != nil {
			r.Headers = append(slices.Clip(r.Headers), h)
		}
	} else {
		encoded, err = c.local.Append(c.buffer, v)
	}
	if err != nil {
		return nil, &Error{c.stage, c.class, err}
	}
	if encoded != nil && cap(encoded) <= bufferBytesMax {
		c.buffer = encoded[:0]
	}
	return encoded, nil
}
