package avro

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/avro"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

func mustParse(t testing.TB, text string, imports ...string) *Schema {
	t.Helper()
	s, err := example{Imports: imports}.parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// recordOf returns a record. Each field is a name, a space, a type and further attributes.
func recordOf(name string, fields ...string) string {
	var parts []string
	for _, field := range fields {
		name, rest, _ := strings.Cut(field, " ")
		parts = append(parts, fmt.Sprintf(`{"name":%q,"type":%s}`, name, rest))
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(parts, ","))
}

// series returns a JSON array.
func series(n int, item func(i int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return "[" + strings.Join(items, ",") + "]"
}

// doubling returns a record that stands for two to the n leaves, which all have defaults.
func doubling(n int, leaf string) string {
	text := recordOf("R0", leaf)
	for i := 1; i <= n; i++ {
		text = recordOf(fmt.Sprint("R", i), "a "+text+`,"default":{}`,
			fmt.Sprintf(`b "R%d","default":{}`, i-1))
	}
	return text
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %.500v, want %q", err, want)
	}
}

func TestParseErrors(t *testing.T) {
	long := strings.Repeat("n", 990)
	for _, c := range []struct{ text, want string }{
		{"", "invalid JSON at byte 0"},
		{`/**/ {"type": int}`, "invalid JSON at byte 15"},
		{`"int" /* open`, "invalid JSON"},
		{"\"\xff\"", "not valid UTF-8"},
		{recordOf("n.R", `f "Other"`), `unknown type "n.Other"; define it, or add a reference`},
		{recordOf("R", "f "+recordOf("S", `g ["int","int"]`)), `f.g: the union contains "int" twice`},
		{recordOf("R", `a-b "int"`), `field 1 of record "R": invalid name "a-b"`},
		{recordOf(long + long), "more than 1000 bytes"},
		{`{"type":"fixed","size":1,"name":"` + long + `.F","aliases":` +
			series(20000, func(int) string { return `"a"` }) + "}", "bytes in all"},
		{strings.Repeat("[", 1<<19), "nested more than 200"},
		{series(100, func(i int) string { // flat, but nested when printed
			return recordOf(fmt.Sprint("R", i), fmt.Sprintf(`f "R%d"`, (i+1)%100))
		}), "nested more than 200"},
		{`{"type":"int","x":` + series(110_000, func(int) string { return "1e6" }) + "}", "printed"},
		{"[" + recordOf("A", `f "n.B"`) + "," + recordOf("n.B", `g "A"`) + "]", "is ambiguous"},
	} {
		_, err := Parse(schema.Source{Text: c.text})
		wantError(t, err, c.want)
	}
	_, err := Parse(schema.Source{Text: `"int"`, Imports: []schema.Import{{Name: "a.B", Text: "7"}}})
	wantError(t, err, `in reference "a.B"`)
}

func TestCheckNew(t *testing.T) {
	field := func(text string) string { return recordOf("n.R", "f "+text) }
	invalid := recordOf("S", `g "int","default":null`)
	for _, c := range []struct{ text, want string }{
		{linkedList, ""},
		{field(`["null","int"],"default":1`), ""},
		{field(`["int","null"],"default":null`), ""},
		{field(`"double","default":"NaN"`), ""},
		{field(money + `,"default":"\u00FF"`), ""},
		{field(order + `,"default":{"id":1,"other":2}`), ""},
		{field(`"string","default":null`), "R.f: the schema's default does not match the field's " +
			"type: expected string, found null; correct or remove the default"},
		{field(`["null","int"],"default":"null"`), "expected int, found a string"},
		{field(`["null","int"],"default":{"int":1}`), "expected int, found an object"},
		{field(`"int","default":1.0`), "found the floating-point number 1.0"},
		{field(`"int","default":2147483648`), "not a 32-bit integer"},
		{field(money + `,"default":0`), "expected bytes (decimal), found a number"},
		{field(`{"type":"enum","name":"E","symbols":["A"]},"default":"B"`), "use one of A"},
		{field(`{"type":"fixed","name":"F","size":2},"default":""`), "needs 2 bytes"},
		{field(order + `,"default":{}`), "type: id: the field is missing"},
		{field(invalid + `,"default":{}`), "R.f.g: the"},
		{field(`{"type":"array","items":{"type":"map","values":` + optional(invalid) + "}}"),
			"R.f[]{}.g: the"},
		{field(`"R","default":{}`), "nested more than 200"},
		{doubling(50, `x "null","default":null`), "too many steps"},
	} {
		if err := mustParse(t, c.text).CheckNew(); c.want != "" {
			wantError(t, err, c.want)
		} else if err != nil {
			t.Errorf("%s: %v", c.text, err)
		}
	}
	wantError(t, mustParse(t, field(`"S"`), invalid).CheckNew(), "R.f.g: the")
}

func TestNormalized(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`{"z":{"b":1,"a":2},"type":"int","a":[2,1]} // comment`,
			`{"type":"int","a":[2,1],"z":{"a":2,"b":1}}`},
		{`{"type":"bytes","scale":2,"a":1,"precision":4,"logicalType":"decimal"}`,
			`{"type":"bytes","logicalType":"decimal","precision":4,"scale":2,"a":1}`},
		{`{"type":"bytes","scale":0,"a":1,"precision":4,"logicalType":"decimal"}`,
			`{"type":"bytes","logicalType":"decimal","precision":4,"a":1,"scale":0}`},
		{`{"type":"int","logicalType":"uuid","a":1}`, `{"type":"int","a":1,"logicalType":"uuid"}`},
		{`{"type":"error","name":"n.E","doc":"","fields":[],"aliases":["B","z.A","m.C"]}`,
			`{"type":"record","name":"E","namespace":"n","fields":[],"aliases":["m.C","B","z.A"]}`},
		{recordOf("R", `f ["double","null"],"y":1,"x":2,"aliases":["b","a"],"default":1`,
			`g {"type":"map","values":"float"},"default":{"b":0.10000000001,"a":2}`),
			recordOf("R", `f ["double","null"],"default":1.0,"aliases":["a","b"],"x":2,"y":1`,
				`g {"type":"map","values":"float"},"default":{"a":2.0,"b":0.1}`)},
	} {
		if got := mustParse(t, c.text).Normalized(); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestImports(t *testing.T) {
	item := recordOf("Item", `id "int"`)
	order := recordOf("Order", `a "Item"`, `b "Item"`)
	s := mustParse(t, order, item)
	if s.Text() != order || s.Normalized() != order {
		t.Errorf("printed %s and %s", s.Text(), s.Normalized())
	}
	if want := recordOf("Order", "a "+item, `b "Item"`); s.Resolved() != want {
		t.Errorf("resolved to %s", s.Resolved())
	}
	// Only the root of an import is printed by name.
	nested := recordOf("Price", `amount "double","default":0`)
	if got := mustParse(t, `"Price"`, recordOf("Item", "price "+nested)).Normalized(); got != nested {
		t.Errorf("a nested import is normalized to %s", got)
	}
	changed := mustParse(t, order, recordOf("Item", `id "string"`))
	if got := changed.CanRead(s); len(got) != 1 || got[0].Path != "Order.a.id" {
		t.Errorf("a changed import gives %v", got)
	}
}

func TestMessage(t *testing.T) {
	s := mustParse(t, recordOf("shop.Order"))
	for _, name := range []string{"", "Order", "shop.Order"} {
		if m, err := s.Message(name); err != nil || m.Name() != "shop.Order" {
			t.Errorf("Message(%q) = %v, %v", name, m, err)
		}
	}
	_, err := s.Message("Item")
	wantError(t, err, "record shop.Order")
}

// checkSchema checks what holds for every schema.
func checkSchema(t *testing.T, e example, s *Schema) {
	for _, form := range []func(*Schema) string{(*Schema).Text, (*Schema).Normalized} {
		again, err := e.parse(form(s))
		if err != nil {
			t.Fatalf("%s\ndoes not parse: %v", form(s), err)
		}
		if form(again) != form(s) || again.Normalized() != s.Normalized() {
			t.Fatalf("%s\nbecomes\n%s", form(s), form(again))
		}
	}
}

// checkPayload checks that a valid payload survives the conversion to JSON, and returns the result.
func checkPayload(t *testing.T, s *Schema, payload []byte) []byte {
	document, err := s.Decode(nil, payload)
	if err != nil {
		return nil
	}
	encoded, err := s.Encode([]byte{}, document)
	if err != nil {
		t.Fatalf("%s\n%s: %v", s.Text(), document, err)
	}
	if again, err := s.Decode(nil, encoded); err != nil || !bytes.Equal(again, document) {
		t.Fatalf("%s\n%s becomes %s, %v", s.Text(), document, again, err)
	}
	return encoded
}

// libraryLimits matches the errors of the library for input that Java accepts.
var libraryLimits = regexp.MustCompile(`is ambiguous|overflows time`)

func TestGenerated(t *testing.T) {
	for seed := range suite.Size(500, 10000) {
		e := newGenerator(seed).example()
		s, err := e.parse(e.A)
		if err != nil {
			continue
		}
		checkSchema(t, e, s)
		var library *avro.Schema
		essential, err := s.Essential()
		if err == nil {
			library, err = avro.Parse(essential, avro.WithLaxNames(func(string) error { return nil }))
		}
		if err != nil && !libraryLimits.MatchString(err.Error()) {
			t.Errorf("seed %d: the library rejects %s: %v", seed, s.Resolved(), err)
		}
		if e.Payload == nil {
			continue
		}
		if got := checkPayload(t, s, e.Payload); !bytes.Equal(got, e.Payload) {
			t.Fatalf("seed %d: %s\n%x becomes %x", seed, s.Text(), e.Payload, got)
		}
		if err == nil {
			rest, err := library.Decode(e.Payload, new(any))
			if err != nil && !libraryLimits.MatchString(err.Error()) || err == nil && len(rest) > 0 {
				t.Errorf("seed %d: the library leaves %x of %s: %v", seed, rest, s.Resolved(), err)
			}
		}
	}
}

func FuzzSchema(f *testing.F) {
	for seed := range 20 {
		e := newGenerator(seed).example()
		f.Add(e.A, e.B, e.Payload, `{"a":[1.5,"x"],"b":{"int":1}}`)
	}
	f.Fuzz(func(t *testing.T, text, other string, payload []byte, document string) {
		s, err := Parse(schema.Source{Text: text})
		if err != nil {
			return
		}
		checkSchema(t, example{}, s)
		checkPayload(t, s, payload)
		_ = s.CheckNew() // must end, without a panic
		if encoded, err := s.Encode(nil, []byte(document)); err == nil {
			checkPayload(t, s, encoded)
		}
		if writer, err := Parse(schema.Source{Text: other}); err == nil {
			for _, found := range s.CanRead(writer) {
				if found.Path == "" || found.Reason == "" {
					t.Fatalf("incomplete report %q", found)
				}
			}
		}
	})
}

func TestFaultsOfStoredSchemas(t *testing.T) {
	for text, want := range map[string]string{
		recordOf("my-record", `1st-field "int"`):                      `{"1st-field":0}`,
		`{"type":"enum","name":"E","symbols":["n/a"]}`:                `"n/a"`,
		`{"type":"enum","name":"E","symbols":["A"],"default":"gone"}`: `"A"`,
		`/* } */ {"type":"int"}};`:                                    `0`,
	} {
		if _, err := Parse(schema.Source{Text: text}); err == nil {
			t.Errorf("%s is accepted as a new schema", text)
		}
		s, err := Parse(schema.Source{Text: text, Stored: true})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := s.Decode(nil, []byte{0}); string(got) != want {
			t.Errorf("%s: got %s, %v", text, got, err)
		}
	}
}
