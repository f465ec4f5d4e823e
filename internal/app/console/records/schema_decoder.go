package records

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/app/console/records/display"
	"odradek/internal/app/console/registry"
	"odradek/internal/app/console/web"
	"odradek/internal/base/units"
	"odradek/internal/schema"
	"odradek/internal/schema/serde"
)

// The limits of decoding in one request.
const (
	decodedBytesMax = 16 << 20 // of one key or value, as JSON
	// missesMax bounds the failed lookups. Binary data can look like a new schema ID in each record.
	missesMax = 20
	// plausibleIDMax exceeds the IDs that registries assign, and is below most random ones.
	plausibleIDMax = 1 << 24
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
	registry *registry.Connection // nil if the console has none
	timeLeft time.Duration
	// misses has the error for each schema identifier that could not be resolved.
	misses map[string]error
	// subjects has the result of looking up the topic's subjects.
	subjects map[string]error
	buffers  map[string][]byte
	// blocked is the first failure that says nothing about its record, such as an outage. failed is
	// the first of the others.
	blocked, failed error
	// unavailable is set once the registry has failed to respond.
	unavailable error
}

// decoded is the result for a key or value. It is zero if the data has no schema.
type decoded struct {
	json   []byte // valid until the same part of another record is decoded
	schema *schemaLink
	err    error
}

// schemaLink names the schema of a key or value.
type schemaLink struct{ Format, ID, Message, URL string }

func (b *browser) newSchemaDecoder(r *web.Request) (*schemaDecoder, error) {
	connection, err := registry.Connect(r, b.registry)
	return &schemaDecoder{ctx: r.Context(), registry: connection, timeLeft: r.Timeout() / 2,
		misses: map[string]error{}, subjects: map[string]error{}, buffers: map[string][]byte{}}, err
}

// decode decodes the "key" or "value" of a record, if the format asks for that. d can be nil.
func (d *schemaDecoder) decode(record *kgo.Record, part string, as display.Format) decoded {
	data, header := framed(record, part)
	if d == nil || data == nil || !showsDecoded(as) {
		return decoded{}
	}
	subject := serde.Subject(record.Topic, part == "key")
	var out decoded
	if as == asSchema {
		out = d.open(subject, part, data, header)
	} else if ok, err := d.hasSchema(subject, data, header); ok {
		out = d.open(subject, part, data, header)
	} else {
		out.err = err
	}
	if out.err != nil {
		d.report(record, part, out.err)
	}
	return out
}

// framed returns a key or value, and the header that names its schema, if any.
func framed(record *kgo.Record, part string) (data, header []byte) {
	data, name := record.Value, serde.ValueHeader
	if part == "key" {
		data, name = record.Key, serde.KeyHeader
	}
	for _, h := range record.Headers {
		if h.Key == name {
			header = h.Value
		}
	}
	return data, header
}

// hasSchema reports whether data is meant to be in a wire format. A 64-bit integer or a hash can
// begin like one by chance, and may even parse, so such data counts only if the topic has a subject.
func (d *schemaDecoder) hasSchema(subject string, data, header []byte) (bool, error) {
	const idBytes, guidBytes, integerBytes = 5, 17, 8
	switch {
	case header != nil:
		return true, nil
	case len(data) >= idBytes && data[0] == 0:
		id := binary.BigEndian.Uint32(data[1:])
		if id == 0 {
			return false, nil
		} else if id < plausibleIDMax && len(data) != integerBytes {
			return true, nil
		}
	case len(data) < guidBytes || data[0] != 1:
		return false, nil
	}
	if d.registry == nil {
		return false, nil
	}
	err, known := d.subjects[subject]
	if !known {
		_, err = d.registry.Serde().ByVersion(d.lookupContext(false), subject, schema.Latest)
		d.subjects[subject] = err
	}
	if schema.Outage(err) {
		return false, err
	}
	return !errors.Is(err, schema.ErrNotFound), nil
}

// lookupContext returns a cancelled context, which leaves only the cache, if cacheOnly is set or the
// registry is unavailable.
func (d *schemaDecoder) lookupContext(cacheOnly bool) context.Context {
	if d.unavailable == nil && !cacheOnly {
		return d.ctx
	}
	ctx, cancel := context.WithCancel(d.ctx)
	cancel()
	return ctx
}

func (d *schemaDecoder) open(subject, part string, data, header []byte) decoded {
	if d.registry == nil {
		return decoded{err: errNoRegistry}
	} else if d.timeLeft <= 0 || d.ctx.Err() != nil {
		return decoded{err: errSlow}
	}
	defer func(start time.Time) { d.timeLeft -= time.Since(start) }(time.Now())
	payload, err := d.resolve(subject, data, header)
	if err != nil {
		return decoded{err: err}
	}
	link := linkTo(payload, subject, identifierOf(data, header))
	json, err := payload.AppendJSON(d.buffers[part][:0])
	if err != nil {
		return decoded{err: fmt.Errorf("the data does not match schema %s: %w", link.ID, err)}
	} else if len(json) > decodedBytesMax {
		return decoded{err: fmt.Errorf("its JSON exceeds %s; read it with odradek consume --decode",
			units.ByteSize(decodedBytesMax))}
	}
	d.buffers[part] = json
	return decoded{json: json, schema: link}
}

// resolve is like Serde.Open, and bounds the lookups that fail.
func (d *schemaDecoder) resolve(subject string, data, header []byte) (serde.Payload, error) {
	identifier := identifierOf(data, header)
	if err := d.misses[string(identifier)]; err != nil {
		return serde.Payload{}, err
	}
	full := len(d.misses) == missesMax
	payload, err := d.registry.Serde().Open(d.lookupContext(full), subject, data, header)
	if (full || d.unavailable != nil) && errors.Is(err, schema.ErrUnavailable) {
		err = cmp.Or(d.unavailable, errMisses)
	} else if !full && (schema.Outage(err) || errors.Is(err, schema.ErrNotFound)) {
		d.misses[string(identifier)] = err
	}
	return payload, err
}

// identifierOf returns the magic byte with the ID or GUID that follows it.
func identifierOf(data, header []byte) []byte {
	if header != nil {
		data = header
	}
	if len(data) > 0 && data[0] == 0 {
		return data[:min(len(data), 5)]
	}
	return data[:min(len(data), 17)]
}

func linkTo(p serde.Payload, subject string, identifier []byte) *schemaLink {
	id := strconv.Itoa(p.ID)
	if b := identifier[1:]; identifier[0] != 0 {
		id = fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	}
	return &schemaLink{Format: registry.FormatName(p.Format()), ID: id, Message: p.Message.Name(),
		URL: withQuery(web.Path("schema-ids", id), "subject", subject)}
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
		e := web.Explain(registry.Wrap("decode the records", err))
		e.Hint += " " + rawHint
		d.blocked = e
	}
}
