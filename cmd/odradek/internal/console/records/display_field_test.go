package records

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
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
		format DisplayFormat
		want   string
	}{
		{"", FormatHex, "«empty»"},
		{"null", FormatAuto, "null"},
		{`{"b":9223372036854775807,"a":[ ],"b":[1.0e0,"\":"]}`, FormatAuto,
			"{\n  \"b\": 9223372036854775807,\n  \"a\": [],\n  \"b\": [\n    1.0e0,\n    \"\\\":\"\n  ]\n}"},
		{"\"a\u202eb\"", FormatJSON, `"a«\u202e»b"`},
		{`{"a":`, FormatJSON, `{"a":`},
		{"a\r\n\u200b\x00\xffé", FormatText, "a«\\r»\n«\\u200b\\x00\\xff»é"},
		{"\xff\xfe", FormatSigned, "-2"},
		{strings.Repeat("\xff", 8), FormatUnsigned, "18446744073709551615"},
		{"abc", FormatSigned, "abc"},
	} {
		if got := text(DisplayFull([]byte(c.data), c.format, 1000)); got != c.want {
			t.Errorf("%q as %q: got %q, want %q", c.data, c.format, got, c.want)
		}
	}
	if got := text(DisplayFull(nil, FormatAuto, 10)); got != "«null»" {
		t.Errorf("null: got %q", got)
	}
}

func TestPreview(t *testing.T) {
	for _, c := range []struct {
		data, term string
		format     DisplayFormat
		want       string
	}{
		{"\x00\x00\x00\x2a", "", FormatAuto, "00 00 00 2a "},
		{"\x00\xca\xfe", "CA FE", FormatHex, "00 «ca fe »"},
		{"in ZÜRICH\n", "zürich", FormatAuto, `in «ZÜRICH»«\n»`},
		{strings.Repeat("x", 999) + "Hit", "hIT", FormatAuto, "«…»" + strings.Repeat("x", 24) + "«Hit»"},
		{strings.Repeat("€", 99), "", FormatAuto, strings.Repeat("€", 33)},
	} {
		got := text(displayPreview([]byte(c.data), c.format, 100, newTextSearch(c.term)))
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.data, got, c.want)
		}
	}
}

func TestOutputIsAlwaysVisible(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		data := append([]byte(rapid.String().Draw(t, "text")),
			rapid.SliceOf(rapid.Byte()).Draw(t, "bytes")...)
		search := newTextSearch(string(data[rapid.IntRange(0, len(data)).Draw(t, "match"):]))
		limit := rapid.IntRange(4, 99).Draw(t, "limit")
		all := []DisplayFormat{FormatAuto, FormatJSON, FormatText, FormatHex, FormatSigned}
		for _, format := range all {
			got := text(DisplayFull(data, format, limit)) + text(displayPreview(data, format, limit, search))
			if !editableText([]byte(got)) {
				t.Fatalf("%q", got)
			}
		}
	})
}

func TestTruncatedJSON(t *testing.T) {
	data := []byte(` {"a\\":[{},-1,"é\""],"b":null}`)
	for limit := range len(data) + 1 {
		if f := DisplayFull(data, FormatJSON, limit); f.Truncated != (limit < len(data)) {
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
		if got := newTextSearch(term).In(data, FormatJSON); got != want {
			t.Errorf("%s: got %t", term, got)
		}
	}
}
