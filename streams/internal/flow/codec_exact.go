package flow

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"slices"

	"odradek/client/gateway"
)

// exactHeader is the header in which the PostgreSQL source repeats some fields as text; see
// connect/internal/exact. It is a JSON array with a note for each such field.
const exactHeader = "__odradek.exact"

// schemaPrefixBytes is the length of a schema ID with its magic byte, which is zero.
const schemaPrefixBytes = 5

// exactNote is the part of a note that tells whether it is stale.
type exactNote struct {
	Path []string
	Text string
	CRC  []uint32 // of the field as the source sent it
}

// withoutStaleNotes returns the headers of an output without the notes whose fields may have
// changed. Such a note could reveal what the application has hidden. in is the step's input.
//
// The other notes stay, because the PostgreSQL sink would write approximations without them, or
// null for an unchanged TOAST value.
func withoutStaleNotes(out gateway.Record, in *gateway.Record) []gateway.Header {
	i := indexOfHeader(out.Headers, exactHeader)
	if i < 0 {
		return out.Headers
	}
	// A step can also emit the headers of an earlier record.
	j := indexOfHeader(in.Headers, exactHeader)
	ofInput := j >= 0 && bytes.Equal(in.Headers[j].Value, out.Headers[i].Value)
	key := exactPart{data: out.Key, untouched: ofInput && bytes.Equal(in.Key, out.Key)}
	value := exactPart{data: out.Value, untouched: ofInput && bytes.Equal(in.Value, out.Value)}
	if key.untouched && value.untouched {
		return out.Headers
	}
	var notes []json.RawMessage
	_ = json.Unmarshal(out.Headers[i].Value, &notes) // an invalid header has no notes
	notes = slices.DeleteFunc(notes, func(raw json.RawMessage) bool {
		var note exactNote
		switch {
		case json.Unmarshal(raw, &note) != nil || len(note.Path) == 0:
			return true
		case note.Text == "":
			return false
		case note.Path[0] == "key":
			return !key.hasFieldOf(note)
		case note.Path[0] == "value":
			return !value.hasFieldOf(note)
		}
		return indexOfHeader(out.Headers, note.Path[0]) < 0 // the field is in that header
	})
	headers := slices.Clone(out.Headers)
	if len(notes) == 0 {
		return slices.Delete(headers, i, i+1)
	}
	headers[i].Value, _ = json.Marshal(notes) // they are valid JSON
	return headers
}

func indexOfHeader(headers []gateway.Header, name string) int {
	return slices.IndexFunc(headers, func(h gateway.Header) bool { return h.Key == name })
}

// exactPart is the key or the value of an output.
type exactPart struct {
	data      []byte
	untouched bool
	document  any // nil until it is needed
}

// hasFieldOf reports whether a note's field is as the source sent it. That is unknown, and so
// false, for changed data that is not JSON.
func (p *exactPart) hasFieldOf(note exactNote) bool {
	if p.untouched {
		return true
	}
	if p.document == nil {
		p.document = parseDocument(p.data)
	}
	field, found := fieldAt(p.document, note.Path[1:])
	return found && slices.Contains(note.CRC, exactChecksum(field))
}

// exactChecksum must equal the checksum of package exact.
func exactChecksum(field any) uint32 {
	if field == nil {
		return 0
	}
	text, _ := json.Marshal(field) // it has been decoded from JSON
	if _, isArray := field.([]any); isArray && json.Unmarshal(text, &field) == nil {
		text, _ = json.Marshal(field) // spells equal numbers alike
	}
	return crc32.ChecksumIEEE(text)
}

// parseDocument returns JSON without a schema or its ID, or nil for other data.
func parseDocument(data []byte) (document any) {
	if len(data) > schemaPrefixBytes && data[0] == 0 {
		data = data[schemaPrefixBytes:]
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&document) != nil {
		return nil
	}
	if _, hasSchema := fieldAt(document, []string{"schema"}); hasSchema {
		if payload, found := fieldAt(document, []string{"payload"}); found {
			return payload
		}
	}
	return document
}

func fieldAt(document any, path []string) (field any, found bool) {
	found = document != nil
	for _, name := range path {
		object, _ := document.(map[string]any)
		document, found = object[name]
	}
	return document, found
}
