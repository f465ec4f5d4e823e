package records

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema/serde"
)

// The lengths of a magic byte with the identifier that follows it.
const (
	idBytes   = 5
	guidBytes = 17
)

// plausibleIDMax exceeds the IDs that registries assign, and is below most random ones.
const plausibleIDMax = 1 << 24

// evidence is how strongly a key or value suggests that it has a schema.
type evidence int

const (
	noSchema evidence = iota
	// hashLike data has a prefix that is usual only in random bytes.
	hashLike
	// integerLike data has a plausible ID, and the length of a 64-bit integer.
	integerLike
	schemaLike
)

// frame is a key or value, with the header that names its schema, if any.
type frame struct {
	part, subject string
	data, header  []byte
	origin        serde.Origin
}

// frameOf returns the "key" or "value" of a record.
func frameOf(record *kgo.Record, part string) frame {
	key := part == "key"
	f := frame{part: part, subject: serde.Subject(record.Topic, key), data: record.Value,
		header: serde.Header(record.Headers, key)}
	if key {
		f.data = record.Key
	}
	f.origin = serde.OriginOf(record.Headers, key, f.data)
	return f
}

func (f frame) evidence() evidence {
	switch {
	case f.header != nil:
		return schemaLike
	case len(f.data) >= guidBytes && f.data[0] == 1:
		return hashLike
	case len(f.data) < idBytes || f.data[0] != 0:
		return noSchema
	}
	switch id := binary.BigEndian.Uint32(f.data[1:]); {
	case id == 0:
		return noSchema
	case id >= plausibleIDMax:
		return hashLike
	case len(f.data) == 8:
		return integerLike
	}
	return schemaLike
}

// identifier returns the magic byte with the ID or GUID, or as much of them as there is.
func (f frame) identifier() []byte {
	b := f.data
	if f.header != nil {
		b = f.header
	}
	if len(b) > 0 && b[0] == 0 {
		return b[:min(len(b), idBytes)]
	}
	return b[:min(len(b), guidBytes)]
}

// schemaLink names the schema of a key or value.
type schemaLink struct{ Format, ID, Message, URL string }

// link describes the schema with which the frame was opened.
func (f frame) link(p serde.Payload) *schemaLink {
	id := strconv.Itoa(p.ID)
	if b := f.identifier(); len(b) == guidBytes {
		id = fmt.Sprintf("%x-%x-%x-%x-%x", b[1:5], b[5:7], b[7:9], b[9:11], b[11:])
	}
	return &schemaLink{Format: web.SchemaFormatName(p.Format()), ID: id, Message: p.Message.Name(),
		URL: withQuery(web.Path("schema-ids", id), "subject", p.Scope)}
}
