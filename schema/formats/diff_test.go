package formats

import (
	"slices"
	"strings"
	"testing"

	"odradek/schema"
)

func TestLines(t *testing.T) {
	type d = schema.Definition
	money := func(version int) []schema.Reference {
		return []schema.Reference{{Name: "Money", Subject: "money", Version: version}}
	}
	for name, test := range map[string]struct {
		before, after d
		want          []string
	}{
		"layout": {d{Text: `{"type":"int"}`},
			d{Type: schema.Avro, Text: "{ \"type\":\n\"int\" }\n"}, nil},
		"text": {d{Text: `{"type":"int"}`}, d{Text: `{"type":"long"}`},
			[]string{"@@ -1,3 +1,3 @@", " {", `-  "type": "int"`, `+  "type": "long"`, " }"}},
		"type": {d{Text: `{}`}, d{Type: schema.JSON, Text: `{}`},
			[]string{"@@ -1,1 +1,2 @@", " {}", "+// type JSON"}},
		"reference": {d{Text: `"Money"`, References: money(1)}, d{Text: `"Money"`, References: money(2)},
			[]string{"@@ -1,2 +1,2 @@", ` "Money"`, `-// reference "Money" (subject "money", version 1)`,
				`+// reference "Money" (subject "money", version 2)`}},
	} {
		if got := DiffLines(test.before, test.after); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestPrettyKeepsWhatItCannotIndent(t *testing.T) {
	deep := strings.Repeat(`["]",`, 9000) + "1" + strings.Repeat("]", 9000)
	for _, text := range []string{`{"type":`, deep} {
		if got := Pretty(schema.Definition{Text: text}); got != text+"\n" {
			t.Errorf("%.20s became %d bytes", text, len(got))
		}
	}
}
