package records

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
)

// content is the key and value of a record, as JSON if it was decoded from an internal topic.
type content struct {
	key, value []byte
	decoded    bool
}

// contentOf decodes a record of an internal topic. Any other record, and one that has an unknown
// version or is malformed, keeps its bytes. The JSON has the record type in key.type. Its
// field names are Kafka's, except in a streams group's tasks and topology and in a classic member's
// subscription. So offset commits and classic groups have key.group, and other types key.groupId.
func contentOf(record *kgo.Record) content {
	if decode := recordjson.InternalDecoderFor(record.Topic); decode != nil {
		if parsed, err := decode(record.Key, record.Value); err == nil && parsed != nil {
			if key, value, err := parsed.JSON(); err == nil {
				return content{key, value, true}
			}
		}
	}
	return content{key: record.Key, value: record.Value}
}

// showsDecoded reports whether a format shows a record's decoded form, not its bytes.
func showsDecoded(format DisplayFormat) bool {
	return format == FormatAuto || format == FormatJSON || format == asSchema
}

// shownField is a key or value to display.
type shownField struct {
	Field
	// Schema is set if a schema decoded the field. Err is set if that failed.
	Schema *schemaLink
	Err    error
}

// fields returns the key and value to display. format is called for "key" and for "value".
func (s *selection) fields(
	record *kgo.Record, format func(part string, data []byte, as DisplayFormat) Field,
) (key, value shownField) {
	c := contentOf(record)
	show := func(part string, stored, internal []byte, as DisplayFormat) shownField {
		d := s.decode(record, part, as)
		if as == asSchema {
			as = FormatAuto
		}
		f := shownField{Schema: d.schema, Err: d.err}
		switch {
		case d.schema != nil:
			f.Field = format(part, d.json, as)
			f.Size, f.Decoded = int64(len(stored)), true
		case s.Internal && showsDecoded(as) && stored != nil:
			f.Field = format(part, internal, as)
			if f.Size, f.Decoded = int64(len(stored)), c.decoded; !c.decoded {
				f.Note = "unknown format"
			}
		default:
			if f.Field = format(part, stored, as); d.err != nil {
				f.Note = "not decoded"
			}
		}
		return f
	}
	return show("key", record.Key, c.key, s.key), show("value", record.Value, c.value, s.value)
}

// decode decodes a key or value with its schema. The binary keys of internal topics have none.
func (s *selection) decode(record *kgo.Record, part string, as DisplayFormat) decoded {
	if s.Internal {
		return decoded{}
	}
	return s.schemas.decode(record, part, as)
}

// Searching reports whether a search term or a filter restricts the records.
func (s *selection) Searching() bool { return s.search != nil || s.filter != nil }

// match reports whether a record belongs in a list, a live tail or an export. The result is valid
// only if s.schemas.blocked is nil afterwards.
func (s *selection) match(record *kgo.Record) bool {
	if !s.Searching() {
		return true
	}
	shown := *record
	shown.Key = s.searchable(record, "key", record.Key, s.key)
	shown.Value = s.searchable(record, "value", record.Value, s.value)
	c := contentOf(&shown)
	return s.matchTerm(&shown, c) && s.matchFilter(&shown, c)
}

// searchable returns the JSON of a key or value that has a schema, and otherwise its bytes.
func (s *selection) searchable(
	record *kgo.Record, part string, stored []byte, as DisplayFormat,
) []byte {
	if s.filter != nil || s.searchIn(part) != nil {
		if d := s.decode(record, part, as); d.schema != nil {
			return d.json
		}
	}
	return stored
}

func (s *selection) matchTerm(record *kgo.Record, c content) bool {
	key, value := s.searchIn("key"), s.searchIn("value")
	return s.search == nil || key.In(record.Key, s.key) || value.In(record.Value, s.value) ||
		c.decoded && (key.In(c.key, FormatJSON) || value.In(c.value, FormatJSON)) ||
		s.matchingHeader(record) != nil
}

func (s *selection) matchFilter(record *kgo.Record, c content) bool {
	return s.filter == nil || s.filter(&kgo.Record{Headers: record.Headers,
		Key: decimal(c.key, s.key), Value: decimal(c.value, s.value)})
}

// searchIn returns the search if it covers a part of the record, and nil otherwise.
func (s *selection) searchIn(part string) *textSearch {
	if cmp.Or(s.in, part) != part {
		return nil
	}
	return s.search
}

// matchingHeader formats each header as NAME=VALUE and returns the first that matches the search,
// or nil.
func (s *selection) matchingHeader(record *kgo.Record) []byte {
	if s.searchIn("headers") == nil {
		return nil
	}
	var pair []byte
	for _, h := range record.Headers {
		pair = append(append(append(pair[:0], h.Key...), '='), h.Value...)
		if s.search.In(pair, FormatText) {
			return pair
		}
	}
	return nil
}
