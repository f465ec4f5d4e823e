package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
	"odradek/schema"
	"odradek/schema/serde"
)

// The limits of decoding in one request.
const (
	decodedBytesMax = 16 << 20 // of one key or value, as JSON
	// missesMax bounds the failed lookups. Binary data can look like a new schema ID in each record.
	missesMax = 20
)

const rawHint = "To use the stored bytes instead, show keys and values as Text or Hex."

var (
	errNoRegistry = errors.New("the console has no schema registry; see its Schemas page")
	errMisses     = fmt.Errorf("more than %d schema IDs were not found", missesMax)
	errSlow       = errors.New("decoding exceeded its time limit")
)

// schemaDecoder decodes the keys and values of one request with the schemas of a registry. It is
// not safe for concurrent use.
type schemaDecoder struct {
	ctx      context.Context
	registry *web.RegistryConnection // nil if the console has none
	timeLeft time.Duration
	// misses has, for keys and for values, the error of each identifier that could not be resolved.
	misses map[string]map[string]error
	// subjects has the result of looking up the topic's subjects.
	subjects map[string]error
	buffers  map[string][]byte
	// blocked is the first failure that says nothing about its record, such as an outage. failed is
	// the first of the others.
	blocked, failed error
	// unavailable is set once the registry has failed to respond.
	unavailable error
	// wanted is set if there is no registry, and some data seemed to need one.
	wanted bool
}

// decoded is the result for a key or value. It is zero if the data has no schema.
type decoded struct {
	json   []byte // valid until the same part of another record is decoded
	schema *schemaLink
	err    error
}

func (b *browser) newSchemaDecoder(r *web.Request) (*schemaDecoder, error) {
	connection, err := web.ConnectRegistry(r, b.registry)
	return &schemaDecoder{ctx: r.Context(), registry: connection, timeLeft: r.Timeout() / 2,
		misses:   map[string]map[string]error{"key": {}, "value": {}},
		subjects: map[string]error{}, buffers: map[string][]byte{}}, err
}

// decode decodes the "key" or "value" of a record, if the format asks for that. d can be nil.
func (d *schemaDecoder) decode(record *kgo.Record, part string, as DisplayFormat) (out decoded) {
	f := frameOf(record, part)
	if d == nil || f.data == nil || !showsDecoded(as) {
		return decoded{}
	}
	switch e := f.evidence(); {
	case d.registry == nil && as != asSchema:
		d.wanted = d.wanted || e == schemaLike
	case as == asSchema || e == schemaLike:
		out = d.open(f)
	case e != noSchema:
		out = d.openDoubtful(f, e)
	}
	if out.err != nil {
		d.report(record, part, out.err)
	}
	return out
}

// openDoubtful decodes data that can look like a wire format by chance, and even parse, only if the
// topic has a subject.
func (d *schemaDecoder) openDoubtful(f frame, e evidence) decoded {
	err, known := d.subjects[f.subject]
	if !known {
		_, err = d.registry.Serde().ByVersion(d.lookupContext(false), f.subject, schema.Latest)
		d.subjects[f.subject] = err
	}
	switch {
	case schema.Outage(err):
		return decoded{err: err}
	case !errors.Is(err, schema.ErrNotFound):
		return d.open(f)
	case e != integerLike:
		return decoded{}
	}
	// The records can be copies from another topic, or use another naming strategy.
	switch out := d.open(f); {
	case out.schema != nil:
		return decoded{err: fmt.Errorf("its 8 bytes can be an integer or have schema %s; show it as "+
			"Integer or Schema", out.schema.ID)}
	case errors.Is(out.err, schema.ErrUnavailable) || out.err == errSlow:
		return out
	}
	return decoded{}
}

// lookupContext returns a cancelled context, which leaves only the cache, if cacheOnly is set or
// the registry is unavailable.
func (d *schemaDecoder) lookupContext(cacheOnly bool) context.Context {
	if d.unavailable == nil && !cacheOnly {
		return d.ctx
	}
	ctx, cancel := context.WithCancel(d.ctx)
	cancel()
	return ctx
}

func (d *schemaDecoder) open(f frame) decoded {
	if d.registry == nil {
		return decoded{err: errNoRegistry}
	} else if d.timeLeft <= 0 || d.ctx.Err() != nil {
		return decoded{err: errSlow}
	}
	defer func(start time.Time) { d.timeLeft -= time.Since(start) }(time.Now())
	payload, err := d.resolve(f)
	if err != nil {
		return decoded{err: err}
	}
	link := f.link(payload)
	json, err := payload.AppendJSON(d.buffers[f.part][:0])
	if err != nil {
		return decoded{err: fmt.Errorf("the data does not match schema %s: %w", link.ID, err)}
	} else if len(json) > decodedBytesMax {
		return decoded{err: fmt.Errorf("its JSON exceeds %s; read it with odradek consume --decode",
			units.ByteSize(decodedBytesMax))}
	}
	d.buffers[f.part] = json
	return decoded{json: json, schema: link}
}

// resolve is like Serde.Open, and bounds the lookups that fail.
func (d *schemaDecoder) resolve(f frame) (serde.Payload, error) {
	misses := d.misses[f.part]
	name := string(f.identifier()) + f.origin.Context
	if err := misses[name]; err != nil {
		return serde.Payload{}, err
	}
	full := len(misses) == missesMax
	ctx := d.lookupContext(full)
	payload, err := d.registry.Serde().OpenFrom(ctx, f.origin, f.subject, f.data, f.header)
	if (full || d.unavailable != nil) && errors.Is(err, schema.ErrUnavailable) {
		err = cmp.Or(d.unavailable, errMisses)
	} else if !full && (schema.Outage(err) || errors.Is(err, schema.ErrNotFound)) {
		misses[name] = err
	}
	return payload, err
}

// report remembers the first failure of each class.
func (d *schemaDecoder) report(record *kgo.Record, part string, err error) {
	if errors.Is(err, schema.ErrUnavailable) && d.unavailable == nil {
		d.unavailable = err
	}
	switch {
	case !schema.Outage(err) && err != errSlow:
		if d.failed == nil {
			d.failed = fmt.Errorf("the %s of partition %d, offset %d: %w",
				part, record.Partition, record.Offset, err)
		}
	case d.blocked != nil:
	case err == errSlow:
		d.blocked = &web.Error{Status: http.StatusServiceUnavailable, Hint: rawHint,
			Message: "Cannot decode all records within the time limit."}
	default:
		e := web.Explain(web.WrapRegistry("decode the records", err))
		e.Hint += " " + rawHint
		d.blocked = e
	}
}
