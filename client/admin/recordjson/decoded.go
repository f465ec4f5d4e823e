package recordjson

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Schema identifies the schema with which a key or value was decoded to a JSON document.
type Schema struct {
	ID      int    `json:"id,omitempty"` // 0 if a header has only a GUID
	Type    string `json:"type"`
	Message string `json:"message,omitempty"` // only for Protobuf
}

// Schemas has the schema of each part that is a document, and nil for the others.
type Schemas struct {
	Key   *Schema `json:"keySchema,omitempty"`
	Value *Schema `json:"valueSchema,omitempty"`
}

// Decoded is like Record, but a part that has a schema is a document instead of a string.
type Decoded struct {
	Record
	Key   any `json:"key"`
	Value any `json:"value"`
	Schemas
}

// FromDecoded converts a record in which the parts that have a schema are JSON.
func FromDecoded(r *kgo.Record, schemas Schemas) Decoded {
	out := Decoded{Record: From(r), Schemas: schemas}
	out.Key, out.Value = out.Record.Key, out.Record.Value
	if schemas.Key != nil {
		out.Key, out.KeyBase64 = json.RawMessage(r.Key), ""
	}
	if schemas.Value != nil {
		out.Value, out.ValueBase64 = json.RawMessage(r.Value), ""
	}
	return out
}

// Documents selects the parts that may be documents even if the record names no schema for them.
type Documents struct{ Key, Value bool }

// quoteDocument replaces a document with a string that contains it, and returns its schema. It
// returns nil if f is not a document.
func (f *field) quoteDocument(encoded field, named *Schema, allowed bool) *Schema {
	if named == nil && allowed && !f.isNull() && (*f)[0] != '"' {
		named = &Schema{}
	}
	if named == nil || *f == nil || !encoded.isNull() {
		return nil
	}
	*f, _ = json.Marshal(string(*f)) // cannot fail
	return named
}
