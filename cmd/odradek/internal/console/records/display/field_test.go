package display

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/internal/testing/suite/fixedseed"
)

// text joins the spans, with brackets around those that are not plain data.
func text(f Field) string {
	var out strings.Builder
	for _, s := range f.Spans {
		if s.Class == "absent" || s.Class == "escape" || s.Class == "match" {
			s.Text = "«" + s.Text + "»"
		}
		out.WriteString(s.Text)
	}
	return out.String()
}

func TestFull(t *testing.T) {
	for _, c := range []struct {
		data   string
		format Format
		want   string
	}{
		{"", Hex, "«empty»"},
		{"null", Auto, "null"},
		{`{"b":9223372036854775807,"a":[ ],"b":[1.0e0,"\":"]}`, Auto,
			"{\n  \"b\": 9223372036854775807,\n  \"a\": [],\n  \"b\": [\n    1.0e0,\n    \"\\\":\"\n  ]\n}"},
		{"\"a\u202eb\"", JSON, `"a«\u202e»b"`},
		{`{"a":`, JSON, `{"a":`},
		{"a\r\n\u200b\x00\xffé", Text, "a«\\r»\n«\\u200b\\x00\\xff»é"},
		{"\xff\xfe", Signed, "-2"},
		{strings.Repeat("\xff", 8), Unsigned, "18446744073709551615"},
		{"abc", Signed, "abc"},
	} {
		if got := text(Full([]byte(c.data), c.format, 1000)); got != c.want {
			t.Errorf("%q as %q: got %q, want %q", c.data, c.format, got, c.want)
		}
	}
	if got := text(Full(nil, Auto, 10)); got != "«null»" {
		t.Errorf("null: got %q", got)
	}
}

func TestPreview(t *testing.T) {
	for _, c := range []struct {
		data, term string
		format     Format
		want       string
	}{
		{"\x00\x00\x00\x2a", "", Auto, "00 00 00 2a "},
		{"\x00\xca\xfe", "CA FE", Hex, "00 «ca fe »"},
		{"in ZÜRICH\n", "zürich", Auto, `in «ZÜRICH»«\n»`},
		{strings.Repeat("x", 999) + "Hit", "hIT", Auto, "«…»" + strings.Repeat("x", 24) + "«Hit»"},
		{strings.Repeat("€", 99), "", Auto, strings.Repeat("€", 33)},
	} {
		if got := text(Preview([]byte(c.data), c.format, 100, NewSearch(c.term))); got != c.want {
			t.Errorf("%q: got %q, want %q", c.data, got, c.want)
		}
	}
}

func TestOutputIsAlwaysVisible(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		data := append([]byte(rapid.String().Draw(t, "text")),
			rapid.SliceOf(rapid.Byte()).Draw(t, "bytes")...)
		search := NewSearch(string(data[rapid.IntRange(0, len(data)).Draw(t, "match"):]))
		limit := rapid.IntRange(4, 99).Draw(t, "limit")
		for _, format := range []Format{Auto, JSON, Text, Hex, Signed} {
			got := text(Full(data, format, limit)) + text(Preview(data, format, limit, search))
			if !Editable([]byte(got)) {
				t.Fatalf("%q", got)
			}
		}
	})
}

func TestTruncatedJSON(t *testing.T) {
	data := []byte(` {"a\\":[{},-1,"é\""],"b":null}`)
	for limit := range len(data) + 1 {
		if f := Full(data, JSON, limit); f.Truncated != (limit < len(data)) {
			t.Errorf("limit %d: %+v", limit, f)
		}
	}
}

func TestSearchFindsFormattedJSON(t *testing.T) {
	data := []byte(`{"n":49,"s":"a \" b","t":[1,2],"u":"xy"}`)
	for term, want := range map[string]bool{
		`"N": 49`: true, `n": 49,   "s": "a \" b`: true, `\" b", "t": [ 1, 2 ]`: true,
		`"u": "x y"`: false, `x y`: false, `"n": 5`: false,
	} {
		if got := NewSearch(term).In(data, JSON); got != want {
			t.Errorf("%s: got %t", term, got)
		}
	}
}
