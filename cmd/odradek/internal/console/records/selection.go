package records

import (
	"math"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"odradek/client/admin/recordjson"
	"odradek/cmd/odradek/internal/console/web"
)

const termCharactersMax = 500

// choice is an option of a <select>.
type choice struct{ Value, Text string }

var formats = []choice{{"", "Auto"}, {"json", "JSON"}, {"text", "Text"}, {"hex", "Hex"},
	{"int", "Integer"}, {"uint", "Unsigned"}, {string(asSchema), "Schema"}}

// asSchema is like FormatAuto, but tries to decode all data with a schema.
const asSchema DisplayFormat = "schema"

// choices lists the valid values of query parameters. The first is the default.
var choices = map[string][]choice{
	"from":      {{"", "Newest"}, {"oldest", "Oldest"}, {"offset", "Offset"}, {"time", "Time"}},
	"in":        {{"", "Anywhere"}, {"key", "Keys"}, {"value", "Values"}, {"headers", "Headers"}},
	"isolation": {{"", "Committed"}, {"uncommitted", "Uncommitted"}},
	"key":       formats,
	"value":     formats,
}

// selection is the part of a URL's query that selects and decodes records.
type selection struct {
	Partition int32
	// From is one of choices["from"]. Records are listed newest first only if it is empty.
	From      string
	Term      string
	Committed bool
	// Internal is set for a topic whose records are decoded.
	Internal bool

	offset, millis int64
	in             string
	key, value     DisplayFormat
	search         *textSearch
	filter         fieldFilter
	schemas        *schemaDecoder
}

// parseSelection returns a selection that can fill in the form even if it also returns an error.
// The parameters are partition, offset, time with tz, q for the search, filter, and those in
// choices. A parameter live=1 starts the live tail.
func (b *browser) parseSelection(r *web.Request) (*selection, error) {
	s := &selection{From: r.Field("from"), Term: r.Form.Get("q"), in: r.Field("in"),
		Committed: r.Field("isolation") == "",
		Internal:  recordjson.InternalDecoderFor(r.Name("topic")) != nil,
		key:       DisplayFormat(r.Field("key")), value: DisplayFormat(r.Field("value"))}
	for _, name := range []string{"time", "offset"} {
		if !r.Form.Has("from") && r.Field(name) != "" {
			s.From = name
		}
	}
	partition, err := r.Int("partition", allPartitions, 0, math.MaxInt32)
	if s.Partition = int32(partition); err != nil {
		return s, err
	}
	if s.schemas, err = b.newSchemaDecoder(r); err != nil {
		return s, err
	}
	for name, valid := range choices {
		if !slices.ContainsFunc(valid, func(c choice) bool { return c.Value == r.Field(name) }) {
			return s, web.Invalid("Invalid value %.40q for the parameter %q.", r.Field(name), name)
		}
	}
	if utf8.RuneCountInString(s.Term) > termCharactersMax {
		return s, web.Invalid("The search term is longer than %d characters.", termCharactersMax)
	}
	s.search = newTextSearch(s.Term)
	if s.filter, err = parseFieldFilter(r.Field("filter")); err != nil {
		return s, web.Invalid("Invalid filter: %v.", err)
	}
	switch s.From {
	case "offset":
		s.offset, err = r.Int("offset", 0, 0, math.MaxInt64)
	case "time":
		s.millis, err = r.Time(time.Now())
	}
	return s, err
}

// origin returns the position at which the first page starts.
func (s *selection) origin(r *web.Request, topic *scanTopic) cursor {
	switch s.From {
	case "":
		return topic.End()
	case "time":
		return topic.AtTime(r.Context(), s.millis)
	}
	return topic.AtOffset(s.offset)
}

// cursor returns the position in a query parameter. It uses the result of origin if the parameter
// is missing, and for partitions that were unavailable when the link was created.
func (s *selection) cursor(r *web.Request, topic *scanTopic, name string) (cursor, error) {
	if r.Field(name) == "" {
		return s.origin(r, topic), nil
	}
	c, err := topic.ParseCursor(r.Field(name))
	if err != nil {
		return nil, web.Invalid("Cannot continue: %v.", err)
	}
	if slices.Contains(c, unknownOffset) {
		for i, offset := range s.origin(r, topic) {
			if c[i] == unknownOffset {
				c[i] = offset
			}
		}
	}
	return c, nil
}

// link returns the URL of the topic's path plus suffix. The query keeps the request's selection
// parameters, but not its cursor. pairs holds alternating names and values that add to or override
// them.
func (s *selection) link(r *web.Request, suffix string, pairs ...string) string {
	names := []string{"partition", "q", "in", "filter", "isolation", "key", "value", "from"}
	if s.From == "offset" || s.From == "time" {
		names = append(names, s.From, "tz")
	}
	for _, name := range names {
		pairs = append([]string{name, r.Form.Get(name)}, pairs...)
	}
	return withQuery(web.Path("topics", r.Name("topic"))+suffix, pairs...)
}

// withQuery returns path with a query built from pairs, which holds alternating names and values.
// If a name repeats, its last value wins. A name whose value is "" is omitted.
func withQuery(path string, pairs ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if query.Del(pair[0]); pair[1] != "" {
			query.Set(pair[0], pair[1])
		}
	}
	return strings.TrimSuffix(path+"?"+query.Encode(), "?")
}
