package records

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

const order = ` {"id": 9007199254740993, "big": 123456789012345678901234567890, "total": 10.50,
	"ref": "42", "st\u00e4dt": "K\u00f6ln \ud83d\ude00", "a.b": 1, "a": {"b": 2}, "paid": true,
	"note": null, "tags": ["red", "blue"], "items": [{"n": 1}, {"n": 5}], "twice": 1, "twice": 2,
	"body": "{\"url\":\"a\\/b\"}", "day": "2026-01-31", "none": [], "grid": [[1], [2, 3]]}`

func checkFilter(t *testing.T, r *kgo.Record, want bool, filters ...string) {
	t.Helper()
	for _, text := range filters {
		if f, err := parseFieldFilter(text); err != nil || f(r) != want {
			t.Errorf("%s: want %t (error: %v)", text, want, err)
		}
	}
}

func TestFields(t *testing.T) {
	r := &kgo.Record{Key: []byte("17"), Value: []byte(order), Headers: []kgo.RecordHeader{
		{Key: "trace.id", Value: []byte("a-1")}, {Key: "ctx", Value: []byte(`{"n":3}`)}, {Key: "nil"}}}
	checkFilter(t, r, true, `value.id = 9007199254740993`, `value.id>9007199254740992`,
		`value.big < 123456789012345678901234567891`, `value.total == 1.05e1`, `value.total >= 10.5`,
		`value.ref = 42`, `value.ref > 5`, `value.städt = "Köln 😀"`, `value.städt contains "K\u00d6"`,
		`value["a.b"] = 1`, `value.'a.b' = 1`, `value.a.b = 2`, `value.paid = true`,
		`value.note = null`, `value.note exists`, `value.note != 1`, `value.tags = blue`,
		`value.tags[0] = red`, `value.tags.1 = blue`, `value.tags != green`, `value.items[*].n > 4`,
		`value.items.n = 5`, `value.twice = 2`, `value.body.url = a/b`, `value.day < "2026-02"`,
		`value.none exists`, `value.grid[1][1] = 3`, `key = 17`, `key = "17"`, `headers.trace.id = a-1`,
		`headers["trace.id"] exists`, `headers.ctx.n <= 3`, `headers.nil = null`, `headers[*] = a-1`,
		`value.id = "9007199254740993"`, `value.total = "10.5"`, `value.total > "9"`,
		`value.paid = "true"`, `value.tags[*] != red`, `value.items[*].n != 5`, `headers[*] != a-1`,
		`not value.x = 1`, `key = 17 OR key = 1 AND key = 2`)
	checkFilter(t, r, false, `value.id = 9007199254740992`, `value.id != 9007199254740993`,
		`value.total != "10.50"`, `value.total < 10.5`, `value.a.b = 1`, `value["a.b"] = 2`,
		`value.paid = "false"`, `value.paid > 0`, `value.note = 0`, `value.x = null`, `value.x != 1`,
		`value.x exists`, `value.tags != red`, `value.tags[1] = red`, `value.tags = RED`,
		`value.tags[2] exists`, `value.none[*] exists`, `value.day > 5`, `value.id[0] exists`,
		`value.ref = "42.0"`, `value.none[*] != x`, `value.a[*] != 2`, `not value.tags[*] = red`,
		`headers.trace exists`, `(key = 17 or key = 1) and key = 2`)
}

func TestContainsIgnoresEscaping(t *testing.T) {
	r := &kgo.Record{Key: []byte("+49030"), Value: []byte(order)}
	checkFilter(t, r, true, `value contains köln`, `value.body contains a/b`,
		`value.a contains '"b":2'`, `key contains +49`, `key contains 030`, `key contains ""`)
	checkFilter(t, r, false, `value.body contains köln`, `value.x contains ""`)
}

func TestRecordsWithoutFields(t *testing.T) {
	checkFilter(t, &kgo.Record{}, true, `value = null`, `not key exists`)
	for _, value := range []string{"", "nope", `{"n":1`, `x{"n":1}`, strings.Repeat("[", 1<<20)} {
		checkFilter(t, &kgo.Record{Value: []byte(value)}, false,
			`value.n = 1`, `value.n != 2`, `value = null`)
	}
	checkFilter(t, &kgo.Record{Key: []byte(`"m"`)}, false, `key < "a"`, `key != m`)
}

func TestSyntaxErrors(t *testing.T) {
	for text, want := range map[string]string{
		`city = Bonn`: "such as value.city", `value.a`: "at the end, expected =",
		`value.a =`: "a number", `value.a = "x`: "closing quote", `value.a = New York`: "at `York`",
		`value.a > 1,000`: "at `,000`", `value.a > 10k`: "a number", `value.a = .5`: "0.5",
		`value.a = x*`: "needs quotes", `value.a = “x”`: "straight quotes", `value.a => 1`: "at `> 1`",
		`value..a = 1`: "field name", `value[-1] = 1`: "index", `value[0 = 1`: `"]"`, `(key = 1`: `")"`,
		`key = 1 and`: "a field", `key = value.id`: "two fields", `headers = 1`: "header's name",
		`key = "\x"`: "backslash", strings.Repeat("(", 501): "longer than",
		`offset > 5`: "Start at", `header.a = 1`: "such as headers.",
	} {
		if _, err := parseFieldFilter(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func FuzzFilter(f *testing.F) {
	f.Add(`value.items[*].n >= 1e0 and not (key = 'a' or value.body["url"] exists)`, []byte(order))
	f.Fuzz(func(t *testing.T, text string, value []byte) {
		if filter, _ := parseFieldFilter(text); filter != nil && len(text) < filterCharactersMax-10 {
			r := &kgo.Record{Value: value}
			checkFilter(t, r, !filter(r), "not ("+text+")")
		}
	})
}
