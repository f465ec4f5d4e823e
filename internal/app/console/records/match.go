package records

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/app/admin/internaltopic"
	"odradek/internal/app/console/records/display"
)

// content is the key and value of a record, as JSON if it was decoded from an internal topic.
type content struct {
	key, value []byte
	decoded    bool
}

// contentOf decodes a record of an internal topic. Any other record, and one that has an unknown
// version or is malformed, keeps its bytes.
func contentOf(record *kgo.Record) content {
	if decode := internaltopic.DecoderFor(record.Topic); decode != nil {
		if parsed, err := decode(record.Key, record.Value); err == nil && parsed != nil {
			if key, value, err := parsed.JSON(); err == nil {
				return content{key, value, true}
			}
		}
	}
	return content{key: record.Key, value: record.Value}
}

// showsDecoded reports whether a format shows an internal topic's decoded form, not its bytes.
func showsDecoded(format display.Format) bool {
	return format == display.Auto || format == display.JSON
}

// fields returns the key and value to display. format is called for "key" and for "value".
func (s *selection) fields(
	record *kgo.Record, format func(part string, data []byte, as display.Format) display.Field,
) (key, value display.Field) {
	c := contentOf(record)
	field := func(part string, stored, decoded []byte, as display.Format) display.Field {
		if !s.Internal || !showsDecoded(as) || stored == nil {
			return format(part, stored, as)
		}
		f := format(part, decoded, as)
		if f.Size, f.Decoded = int64(len(stored)), c.decoded; !c.decoded {
			f.Note = "unknown format"
		}
		return f
	}
	return field("key", record.Key, c.key, s.key), field("value", record.Value, c.value, s.value)
}

// Searching reports whether a search term or a filter restricts the records.
func (s *selection) Searching() bool { return s.search != nil || s.filter != nil }

// match reports whether a record belongs in a list, a live tail or an export.
func (s *selection) match(record *kgo.Record) bool {
	if !s.Searching() {
		return true
	}
	c := contentOf(record)
	return s.matchTerm(record, c) && s.matchFilter(record, c)
}

func (s *selection) matchTerm(record *kgo.Record, c content) bool {
	key, value := s.searchIn("key"), s.searchIn("value")
	return s.search == nil || key.In(record.Key, s.key) || value.In(record.Value, s.value) ||
		c.decoded && (key.In(c.key, display.JSON) || value.In(c.value, display.JSON)) ||
		s.matchingHeader(record) != nil
}

func (s *selection) matchFilter(record *kgo.Record, c content) bool {
	return s.filter == nil || s.filter(&kgo.Record{Headers: record.Headers,
		Key: display.Decimal(c.key, s.key), Value: display.Decimal(c.value, s.value)})
}

// searchIn returns the search if it covers a part of the record, and nil otherwise.
func (s *selection) searchIn(part string) *display.Search {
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
		if s.search.In(pair, display.Text) {
			return pair
		}
	}
	return nil
}
