package jsonschema

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// expand abbreviates test schemas: single quotes, and CLOSED, INT and STR.
var expand = strings.NewReplacer("'", `"`, "CLOSED", `"additionalProperties":false`,
	"INT", `{"type":"integer"}`, "STR", `{"type":"string"}`, "D2020,", draft2020).Replace

// events returns a discriminated union as Pydantic writes it, with more properties for each class.
func events(paid, sent string) string {
	const class = `'%[1]s':{'type':'object',CLOSED,'required':['id'],` +
		`'properties':{'kind':{'const':'%[1]s','default':'%[1]s'},'id':INT%s}}`
	return `{'oneOf':[{'$ref':'#/$defs/paid'},{'$ref':'#/$defs/sent'}],'$defs':{` +
		fmt.Sprintf(class, "paid", paid) + "," + fmt.Sprintf(class, "sent", sent) + `}}`
}

// TestEvolutions checks each change in both directions. An empty result means compatible.
func TestEvolutions(t *testing.T) {
	const (
		a    = `{'type':'object','properties':{'a':INT},'required':['a']}`
		b    = `{'type':'object','properties':{'b':INT},'required':['b']}`
		tagA = `{'type':'object','properties':{'t':{'const':'a'}},'required':['t']}`
		tagB = `{'type':'object','properties':{'t':{'const':'b'}},'required':['t']}`
	)
	for _, c := range []struct{ old, new, backward, forward string }{
		{`{'title':'a','format':'date'}`, `{'description':'b','format':'uuid'}`, "", ""},
		{`{'properties':{'a':INT}}`, `{'properties':{'a':INT,'b':STR}}`,
			`#/properties/b: the reader declares the property "b", but the writer does not, and ` +
				`allows any value for it because its additionalProperties is not false`, ""},
		{`{'properties':{'a':INT}}`, `{'properties':{'a':INT,'b':{'title':'b'}}}`, "", ""},
		{`{'properties':{'a':INT},CLOSED}`, `{'properties':{'a':INT,'b':STR},CLOSED}`, "",
			`#/properties/b: the writer allows the property "b", but the reader does not declare it ` +
				`and its additionalProperties is false`},
		{`{CLOSED}`, `{'properties':{'b':STR},'required':['b'],CLOSED}`, "#/required", "#/properties/b"},
		{`{CLOSED}`, `{'properties':{'b':{'default':1}},'required':['b'],CLOSED}`, "", "#/properties/b"},
		{`{CLOSED}`, `{}`, "", "#/additionalProperties"},
		{`{'additionalProperties':STR}`, `{'properties':{'a':STR},'additionalProperties':STR}`, "", ""},
		{`{'additionalProperties':STR}`, `{'properties':{'a':INT},'additionalProperties':STR}`,
			"#/properties/a/type", "its additionalProperties is stricter"},
		{`{'patternProperties':{'^a':INT},CLOSED}`, `{'patternProperties':{'^a':INT,'^b':STR},CLOSED}`,
			"", "#/additionalProperties"},
		{`INT`, `{'type':'number'}`, "", "#/type: the writer allows the type non-integer number"},
		{`STR`, `{'type':['string','null']}`, "", "the type null, but the reader only string"},
		{`{'type':['string','null']}`, `{'oneOf':[{'type':'null'},STR]}`, "", ""},
		{`STR`, `{'anyOf':[INT,STR]}`, "", "#/type"},
		{`{'enum':['a',1]}`, `{'enum':['b',1.0,'a']}`, "", `the value "b"`},
		{`{'enum':['a']}`, `{'type':'string','pattern':'^a'}`, "", "allows only"},
		{`{'maxLength':3}`, `{'maxLength':4}`, "", "maxLength is 3, but the writer allows 4"},
		{`{'pattern':'a'}`, `{'pattern':'a|b'}`, "cannot be proved", "cannot be proved"},
		{`{'minimum':0.5}`, `{'exclusiveMinimum':0.25}`, "", "the exclusive limit 0.25"},
		{`{'type':'integer','exclusiveMinimum':0}`, `{'type':'integer','minimum':1}`, "", ""},
		{`{'$schema':'http://json-schema.org/draft-04/schema','maximum':1,'exclusiveMaximum':true}`,
			`{'exclusiveMaximum':1}`, "", ""},
		{`{'multipleOf':0.3}`, `{'multipleOf':0.1}`, "", "#/multipleOf"},
		{`{'items':INT,'uniqueItems':true}`, `{'items':{'type':'number'}}`, "", "#/items/type"},
		{`{'items':[INT],'additionalItems':false}`, `{D2020,'prefixItems':[INT,STR],'items':false}`,
			"", "#/additionalItems"},
		{`{'contains':INT}`, `{'contains':{'type':'number'}}`, "", "#/contains"},
		{`{'dependencies':{'a':['b','c']}}`, `{D2020,'dependentRequired':{'a':['b']}}`, "", `"c" if "a"`},
		{`{'not':STR,'minimum':2}`, `{'not':STR}`, "", "#/minimum"},
		{`{'not':{'type':'number'}}`, `{'not':INT}`, "", "#/not"},
		{`{'not':{'type':'string','maxLength':5}}`, `{'not':{'type':'string','maxLength':3}}`,
			"", "#/not"},
		{`{'not':{'required':['a']}}`, `{'not':{'required':['a','b']}}`, "", "#/not"},
		{`{'not':{'not':INT}}`, `{'not':{'not':{'type':'number'}}}`, "", "#/not"},
		{`{'not':{'type':'object'}}`,
			`{'not':{'type':'object','required':['a'],'properties':{'a':{'default':1}}}}`, "", "#/not"},
		{`{}`, `{'if':{'required':['a'],'properties':{'a':{'default':1}}},'else':false}`, "#/if", ""},
		{events("", ""), events(`,'note':STR`, ""), "", `the property "note"`},
		{events(`,'next':{'$ref':'#'}`, ""), events(`,'next':{'$ref':'#'}`, `,'note':STR`),
			"", `the property "note"`},
		{`{'items':{'$ref':'http://example.com/a'},'maxItems':1}`,
			`{'items':{'$ref':'http://example.com/a'}}`, "", "#/maxItems"},
		{`{'$ref':'http://example.com/a'}`, `{'$ref':'http://example.com/b'}`, "#/$ref", "#/$ref"},
		{`{'anyOf':[INT,{'$ref':'#'}]}`, `INT`, "refers to itself", "refers to itself"},
		{`{'if':` + a + `,'then':{'maxProperties':1}}`, `{'if':` + a + `,'then':{'maxProperties':2}}`,
			"", "#/then/maxProperties"},
		{`{'oneOf':[` + tagA + `]}`, `{'oneOf':[` + tagB + `,` + tagA + `]}`, "", "no alternative"},
		{`{'oneOf':[` + a + `]}`, `{'oneOf':[` + a + `,` + b + `]}`, "", "no alternative"},
		{a, `{'oneOf':[` + a + `,{'type':'object'}]}`, "both of the reader's alternatives", "#/required"},
		{`INT`, `{'oneOf':[INT,{'type':'number'}]}`, "both of the reader's alternatives", "#/type"},
		{`{'properties':{'a':INT,'b':STR},CLOSED}`, `{D2020,'allOf':[{'properties':{'a':INT}}],` +
			`'properties':{'b':STR,'c':STR},'unevaluatedProperties':false}`, "", "#/properties/c"},
		{`{'properties':{'v':INT,'next':{'$ref':'#'}}}`, `{'$ref':'#/definitions/n','definitions':` +
			`{'n':{'properties':{'v':{'type':'number'},'next':{'$ref':'#/definitions/n'}}}}}`,
			"", "#/properties/v/type"},
		{`{'$ref':'https://json-schema.org/draft/2020-12/schema'}`, `STR`, "$dynamicRef", "$dynamicRef"},
		{chain(30, `{"allOf":[NEXT,NEXT]}`, "INT"), chain(4, `{"anyOf":[NEXT,NEXT]}`, `{'minimum':1}`),
			"minimum", "type"},
	} {
		older, newer := mustParse(t, expand(c.old)), mustParse(t, expand(c.new))
		expectProblem(t, newer, older, c.backward)
		expectProblem(t, older, newer, c.forward)
	}
}

func expectProblem(t *testing.T, reader, writer *Schema, want string) {
	t.Helper()
	got := reader.CanRead(writer)
	if (got == nil) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("reader %.300s\nwriter %.300s\ngot %.900v, want %q", reader.text, writer.text, got, want)
	}
}

func TestChangedReference(t *testing.T) {
	const text = `{"properties":{"id":{"$ref":"id.json"}}}`
	older := mustParse(t, text, "id.json", `{"type":"integer"}`)
	newer := mustParse(t, text, "id.json", `{"type":"number"}`)
	expectProblem(t, newer, older, "")
	expectProblem(t, older, newer, "[id.json#/type: ")
}

func TestCheckIsBounded(t *testing.T) {
	suite.LongOnly(t)
	reader := mustParse(t, chain(300, `{"allOf":[NEXT,NEXT]}`, `{"type":"integer"}`))
	writer := mustParse(t, chain(300, `{"anyOf":[NEXT,NEXT]}`, `{"minimum":1}`))
	expectProblem(t, reader, writer, "too complex")
}
