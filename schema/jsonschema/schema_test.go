package jsonschema

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// parse takes a schema, and the name and text of each import.
func parse(text string, imports ...string) (*Schema, error) {
	source := schema.Source{Type: schema.JSON, Text: text}
	for i := 0; i < len(imports); i += 2 {
		source.Imports = append(source.Imports, schema.Import{Name: imports[i], Text: imports[i+1]})
	}
	return Parse(source)
}

func mustParse(t interface{ Fatalf(string, ...any) }, text string, imports ...string) *Schema {
	s, err := parse(text, imports...)
	if err != nil {
		t.Fatalf("%.300s: %v", text, err)
	}
	return s
}

// expect checks that err contains want, or is nil if want is empty.
func expect(t *testing.T, input string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%.200s: got %v, want %q", input, err, want)
	}
}

const draft2020 = `"$schema":"https://json-schema.org/draft/2020-12/schema",`

func TestText(t *testing.T) {
	s := mustParse(t, `{ "title": "\u00e9<\/\n\u001f", "maximum": 1.50e2, "x": 1,
		"default": {"b": "\ud800", "a": [ ]}, "x": 2 }`)
	text := `{"title":"é</\n\u001F","maximum":150,"x":2,"default":{"b":"\ud800","a":[]}}`
	sorted := `{"default":{"a":[],"b":"\ud800"},"maximum":150,"title":"é</\n\u001F","x":2}`
	if s.Text() != text || s.Normalized() != sorted || mustParse(t, text).Text() != text {
		t.Errorf("got %s and %s", s.Text(), s.Normalized())
	}
}

// chain returns a schema with n definitions. In link, NEXT refers to the following one.
func chain(n int, link, last string) string {
	var text strings.Builder
	for i := range n {
		next := fmt.Sprintf(`{"$ref":"#/definitions/%d"}`, i+1)
		fmt.Fprintf(&text, `"%d":%s,`, i, strings.ReplaceAll(link, "NEXT", next))
	}
	return fmt.Sprintf(`{"$ref":"#/definitions/0","definitions":{%s"%d":%s}}`, &text, n, last)
}

func TestInvalidSchemas(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{`{`, "invalid JSON"},
		{`7`, "invalid JSON Schema"},
		{`{"properties":{"a":{"type":"int"}}}`, "$.properties.a.type"},
		{`{"$ref":"file://` + filepath.ToSlash(file) + `"}`, "never read"},
		{`{"$ref":"a.json"}`, `cannot resolve "a.json"`},
		{`{"$id":"urn:a","items":{"$ref":"a.json"}}`, `cannot resolve "a.json"`},
		{`{"$ref":"#/definitions/a"}`, `"#/definitions/a" not found`},
		{chain(1001, "NEXT", "{}"), "nested more than 1000"},
		{strings.Repeat(`{"not":`, 1001) + "{}" + strings.Repeat("}", 1001), "nested more than 1000"},
		{`{"maximum":1e9999999999}`, "$.maximum: the length or the exponent"},
	} {
		_, err := parse(c[0])
		expect(t, c[0], err, c[1])
	}
}

// A flawed schema can be inherited, but not registered by default. Its records can be decoded.
func TestFlawedSchemas(t *testing.T) {
	const inheritance = `{'oneOf':[{'$ref':'#/cat'}],'cat':{'allOf':[{'$ref':'#'},INT]}}`
	for _, c := range []struct{ text, flaw, document, encoding string }{
		{`{} {}`, "at byte 4", `1`, ""},
		{`{'items':{'type':'string','required':true}}`, "$.items.required must be an array", `["a"]`, ""},
		{`{'maxLength':'1'}`, "$.maxLength must be a number", `"ab"`, ""},
		{`{'multipleOf':0}`, "$.multipleOf must be positive", `1`, ""},
		{`{D2020,'type':'int'}`, "$.type must be", `1`, ""},
		{`{D2020,'dependencies':{'a':['b']}}`, "", `{"a":1}`, "missing property 'b'"},
		{`{'$ref':'#'}`, "refers to itself", `1`, ""},
		{inheritance, "refers to itself", `1`, ""},
		{`{'pattern':'('}`, "$.pattern", `"a"`, "cannot be validated"},
		{`{'not':{'pattern':'\\N{DIGIT ONE}'}}`, "$.not.pattern", `"a"`, "cannot be validated"},
		{`{'items':{'$ref':'https://example.com/a'}}`, "never read", `[1]`, "cannot be validated"},
		{`{'items':{'$ref':'https://example.com/a'}}`, "never read", `[]`, ""},
	} {
		s := mustParse(t, expand(c.text))
		expect(t, c.text, s.CheckNew(), c.flaw)
		_, err := s.Encode(nil, []byte(c.document))
		expect(t, c.text, err, c.encoding)
		if got, err := s.Decode(nil, []byte(c.document)); string(got) != c.document {
			t.Errorf("%s: decoded %s, %v", c.text, got, err)
		}
	}
}

func TestNumbersHaveOneSpelling(t *testing.T) {
	s := mustParse(t, `{"x":[1e-05,0.0000001,1e+16,1.0E16,-0,-0.0,12.50,123e-2,NaN,-Infinity]}`)
	const want = `{"x":[0.00001,1E-7,1E+16,1.0E+16,0,0.0,12.50,1.23,"NaN","-Infinity"]}`
	if s.Text() != want || s.Normalized() != want {
		t.Errorf("got %s and %s", s.Text(), s.Normalized())
	}
}

func TestDynamicReferences(t *testing.T) {
	for _, c := range [][3]string{
		{"2020-12", `'$dynamicAnchor':'n'`, `'$dynamicRef':'#n'`},
		{"2019-09", `'$recursiveAnchor':true`, `'$recursiveRef':'#'`},
	} {
		head := `{'$schema':'https://json-schema.org/draft/` + c[0] + `/schema',` + c[1]
		s := mustParse(t, expand(head+`,'$ref':'tree','maxItems':1}`),
			"tree", expand(head+`,'items':{`+c[2]+`}}`))
		_, err := s.Encode(nil, []byte(`[[[1,2]]]`))
		expect(t, c[0], err, "$[0][0]: maxItems")
	}
}

func TestDocuments(t *testing.T) {
	const order = `{"properties":{"lines":{"items":{"required":["n"],
		"properties":{"n":{"type":"integer"}},"additionalProperties":false}}}}`
	for _, c := range [][3]string{
		{order, `{"lines":[{"n":1},{"n":"2"}]}`, "$.lines[1].n: got string, want integer"},
		{order, `{"lines":[{"n":1,"z":1,"y":1}]}`, `$.lines[0]: the property "y" is not declared`},
		{order, `{"a":{"b":1,"b":2}}`, `$.a: the key "b" occurs twice`},
		{`{}`, "\"\xff\"", "UTF-8"},
		{`{}`, ``, "invalid JSON"},
		{`{}`, strings.Repeat("[", 201) + strings.Repeat("]", 201), "nested more than 200"},
		{`{"items":{"$ref":"#"}}`, strings.Repeat("[", 200) + strings.Repeat("]", 200), ""},
		{`{"minimum":1}`, `1e999999999`, "exponent"},
		{`{"minimum":1}`, `1e-99999999999999999999999`, "exponent"},
		{`{"maximum":9007199254740992}`, `9007199254740993`, "maximum"},
		{`{"maxLength":18446744073709551615}`, `"a"`, ""},
		{`{"format":"date-time"}`, `"2026-01-02T03:04:05"`, ""},
		{`{"$ref":"#/definitions/a","const":1,"definitions":{"a":{}}}`, `2`, ""},
		{`{"$schema":"http://json-schema.org/draft-04/schema#","maximum":1,"exclusiveMaximum":true}`,
			`1`, "exclusiveMaximum"},
		{`{` + draft2020 + `"prefixItems":[{}],"items":false}`, `[1,2]`, "$[1]: the schema allows no"},
		{`{"$ref":"https://json-schema.org/draft/2020-12/schema"}`, `{"not":{"type":1}}`, "$.not.type"},
		{`{"pattern":"^(?!x)(.)\\1$"}`, `"aa"`, ""},
		{`{"pattern":"^(?!x)(.)\\1$"}`, `"xx"`, "does not match the pattern"},
		{`{"pattern":"^(?!x)a$"}`, `"a\n"`, "does not match the pattern"},
		{`{"pattern":"^[\\u00e0-\\u00ff]\\s\\ud83d\\ude00[^]$"}`, `"é\u00a0😀\n"`, ""},
		{`{"pattern":"^[^[]+[[\\]][a&&b]$"}`, `"x]&"`, ""},
		{`{"pattern":"^(a)?b\\1$"}`, `"b"`, ""},
		{`{"uniqueItems":true}`, `[{"a":1e2,"b":0},{"b":-0.0,"\u0061":100}]`, "0 and 1 are equal"},
		{`{"pattern":"^(?:[^x]|[^\\dx]){1,1000}$"}`, `"` + strings.Repeat("a", 99) + `x"`, "not match"},
		{`{"pattern":"^.$"}`, `"\r"`, "does not match the pattern"},
		{`{"pattern":"^a{1,2000}$"}`, `"aaa"`, ""},
		{chain(60, `{"allOf":[NEXT,NEXT]}`, "{}"), `1`, "exceeds its limit"},
		{chain(60, `{"anyOf":[NEXT,NEXT]}`, "false"), `1`, "exceeds its limit"},
		{`{"allOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]}`,
			strings.Repeat("[", 60) + strings.Repeat("]", 60), "exceeds its limit"},
	} {
		_, err := mustParse(t, c[0]).Encode(nil, []byte(c[1]))
		expect(t, c[0]+" "+c[1], err, c[2])
	}
	got, err := mustParse(t, order).Decode([]byte("x"), []byte("{\"z\": 1.0,\n \"a\": \"<\"}\n"))
	if string(got) != `x{"z":1.0,"a":"<"}` || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestBacktrackingIsBounded(t *testing.T) {
	suite.LongOnly(t)
	s := mustParse(t, `{"not":{"pattern":"^(?=a)(a+)+$"}}`)
	_, err := s.Encode(nil, []byte(`"`+strings.Repeat("a", 80)+`b"`))
	expect(t, s.Text(), err, "time limit")
}

func TestLongStringWithLookahead(t *testing.T) {
	suite.LongOnly(t)
	s := mustParse(t, `{"pattern":"^((?!xx).)*$"}`)
	_, err := s.Encode(nil, []byte(`"`+strings.Repeat("a", 300_000)+`"`))
	_, beyond := s.Decode(nil, []byte(`"`+strings.Repeat("a", 2_000_000)+`"`))
	if errors.Is(errors.Join(err, beyond), errBacktracking) {
		t.Skip("the machine is too slow")
	}
	expect(t, "within the stack's limit", err, "")
	expect(t, "beyond it", beyond, "")
}

func TestFirstDanglingReferenceIsReported(t *testing.T) {
	const valid = `"definitions":{"x":{"$id":"#x"},"y":{"$id":"y.json","not":{}}},"allOf":[` +
		`{"$ref":"#x"},{"$ref":"y.json#/not"},{"$ref":"http://json-schema.org/draft-07/schema#"}]`
	bad := []string{"a.json", "#/definitions/b", "#c", "y.json#/d"}
	for range 20 {
		bad = append(bad[1:], bad[0])
		_, err := Parse(schema.Source{Text: fmt.Sprintf(`{%s,"properties":{"z":{"$ref":%q},`+
			`"y":{"$ref":%q},"x":{"$ref":%q},"w":{"$ref":%q}}}`, valid, bad[0], bad[1], bad[2], bad[3])})
		if !strings.Contains(fmt.Sprint(err), `"`+bad[0]+`"`) {
			t.Errorf("got %v, want %s", err, bad[0])
		}
	}
}

func TestReferences(t *testing.T) {
	const integer, id = `{"type":"integer"}`, `"$id":"https://example.com/s/root.json",`
	for _, c := range [][]string{
		{`{"items":{"$ref":"a.json"}}`, "a.json", integer},
		{`{"items":{"$ref":"#/$defs/a"},"definitions":{"a":` + integer + `}}`},
		{`{"items":{"$ref":"./a.json#"}}`, "a.json", integer},
		{`{"items":{"$ref":"../a.json"}}`, "a.json", "false", "../a.json", integer},
		{`{"items":{"$ref":"a#/definitions/b"}}`, "a", `{"definitions":{"b":` + integer + `}}`},
		{`{` + id + `"items":{"$ref":"a.json"}}`, "a.json", integer},
		{`{` + id + `"items":{"$ref":"a.json"}}`, "https://example.com/s/a.json", integer},
		{`{` + id + `"items":{"$ref":"https://example.com/s/a.json"}}`, "a.json", integer},
		{`{"$id":"urn:root","items":{"$ref":"a.json"}}`, "a.json", integer},
		{`{"items":{"$ref":"urn:a"}}`, "other", `{"$id":"urn:a","type":"integer"}`},
		{`{"items":{"$ref":"d/a.json"}}`, "b.json", integer, "d/a.json", `{"$ref":"b.json"}`},
		{`{"items":{"$ref":"d/a.json"}}`, "d/b.json", integer, "d/a.json", `{"$ref":"b.json"}`},
		{`{"items":{"$ref":"d/a.json"}}`, "b.json", integer, "d/a.json", `{"$ref":"./b.json"}`},
		{`{"$schema":"urn:meta","items":{"$ref":"a"}}`, "a", integer,
			"urn:meta", `{"$schema":"http://json-schema.org/draft-07/schema#"}`},
	} {
		s := mustParse(t, c[0], c[1:]...)
		_, err := s.Encode(nil, []byte(`[1]`))
		expect(t, c[0], err, "")
		_, err = s.Encode(nil, []byte(`[[]]`))
		expect(t, c[0], err, "want integer")
		target := s.Document().Get("items")
		for target.Ref != nil {
			target = target.Ref
		}
		if target.Get("type").Text() != "integer" {
			t.Errorf("%s: Document does not resolve the reference", c[0])
		}
	}
}

func FuzzSchema(f *testing.F) {
	f.Add(`{"properties":{"a":{"$ref":"#"},"b":{"pattern":"^\\u0041[^]"}}}`, `{"a":{"b":"A\n"}}`)
	f.Add(`{`+draft2020+`"oneOf":[{"enum":[1e3,null]},{"items":{"multipleOf":0.5}}]}`, `{"not":{}}`)
	f.Fuzz(func(t *testing.T, text, document string) {
		s, err := parse(text)
		if err != nil {
			return
		}
		if again := mustParse(t, s.Text()); again.Text() != s.Text() {
			t.Errorf("%s became %s", s.Text(), again.Text())
		}
		if payload, err := s.Encode(nil, []byte(document)); err == nil {
			_, err = s.Decode(nil, payload)
			expect(t, document, err, "")
		}
		if other, err := parse(document); err == nil {
			s.CanRead(other)
			other.CanRead(s)
		}
	})
}
