package state

import (
	"crypto/md5"
	"fmt"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// rules returns a rule set, from rules in the form NAME=EXPRESSION.
func rules(list ...string) string {
	for i, rule := range list {
		name, expression, _ := strings.Cut(rule, "=")
		list[i] = fmt.Sprintf(`{"name":%q,"type":"CEL","expr":%q}`, name, expression)
	}
	return `{"domainRules":[` + strings.Join(list, ",") + `]}`
}

func annotated(text, metadata, ruleSet string) schema.Definition {
	return schema.Definition{Text: text, Metadata: []byte(metadata), RuleSet: []byte(ruleSet)}
}

// terms shows a version's number, its properties and the expressions of its rules.
func terms(v Version) string {
	return fmt.Sprintf("%d%s%s", v.Version.Version, gjson.GetBytes(v.Metadata, "properties").Raw,
		gjson.GetBytes(v.RuleSet, "domainRules.#.expr").Raw)
}

func TestNewVersionInherits(t *testing.T) {
	l := newTopic(t)
	suite.NoError(t, l.set("", fieldLevel, `"NONE"`))
	for _, step := range []struct{ text, metadata, rules, want string }{
		{`"null"`, "", "", `1`},
		{`"int"`, `{"properties":{"a":"1"}}`, rules("mask=x"), `2{"a":"1"}["x"]`},
		{`"long"`, "null", "", `3{"a":"1"}["x"]`},
		{`"long"`, "", "", `3{"a":"1"}["x"]`},
		{`"int"`, "", rules("mask=x"), `2{"a":"1"}["x"]`},
		{`"null"`, "", "", `1`},
		{"", "", rules("other=y"), `4{"a":"1"}["y"]`},
		{`"int"`, "", "", `5{"a":"1"}["y"]`},
		{`"int"`, `{"properties":{"b":"2"}}`, "", `6{"b":"2"}["y"]`},
		{`"int"`, `{"properties":{"b":2},"tags":{},"sensitive":null}`, `{"migrationRules":[],
			"domainRules":[{"expr":"y","name":"other","type":"CEL","kind":"TRANSFORM","disabled":false}]}`,
			`6{"b":"2"}["y"]`},
		{`"null"`, "{}", "{}", `7`},
		{`"float"`, "", "", `8`},
	} {
		d := annotated(step.text, step.metadata, step.rules)
		v := l.add("s-value", d)
		l.equal(terms(v), step.want)
		d.Text = v.Text
		l.equal(terms(value(l.Lookup("s-value", d, false, false))), step.want)
	}
	suite.NoError(t, l.deleteVersion("s-value", 8, false))
	suite.NoError(t, l.deleteVersion("s-value", 7, false))
	l.equal(terms(l.add("s-value", avro(`"bytes"`))), `9{"b":"2"}["y"]`)
	for _, mistyped := range []string{`{"domainrules":[{"name":"a"}]}`, `{"domainRules":{"a":1}}`} {
		l.fails(CodeInvalidRuleSet)(
			l.register(Registration{Subject: "s-value", Definition: annotated(`"int"`, "", mistyped)}))
		l.fails(CodeInvalidRuleSet)(l.set("s-value", fieldOverrideRules, mistyped))
	}
	suite.NoError(t, l.write(l.SetMode("s-value", Import, true)))
	imported := Registration{Subject: "s-value", Definition: avro(`"string"`), ID: 50, Version: 20}
	l.equal(terms(value(l.register(imported))), "20")
	suite.NoError(t, l.write(l.SetMode("s-value", ReadWrite, true)))
	l.equal(terms(l.add("s-value", avro(`"bytes"`))), `9{"b":"2"}["y"]`)
	l.survivesCompaction()
}

func TestDefaultsAndOverrides(t *testing.T) {
	l := newTopic(t)
	l.add("s-value", avro(`"int"`))
	suite.NoError(t, l.set("", fieldDefaultRules, rules("a=default", "b=kept")))
	suite.NoError(t, l.set("", fieldOverrideRules, rules("c=override")))
	suite.NoError(t, l.set("s-value", fieldDefaultMetadata, `{"properties":{"a":"d","b":"d"}}`))
	suite.NoError(t, l.set("s-value", fieldOverrideMetadata, `{"properties":{"c":"o"}}`))
	for range 2 {
		l.equal(terms(l.add("s-value", avro(`"int"`))),
			`2{"a":"d","b":"d","c":"o"}["default","kept","override"]`)
	}
	own := annotated(`"long"`, `{"properties":{"a":"1","c":"1"}}`, rules("c=own", "a=own"))
	for _, d := range []schema.Definition{own, own, avro(`"long"`)} {
		l.equal(terms(l.add("s-value", d)), `3{"a":"1","b":"d","c":"o"}["kept","own","override"]`)
	}
	suite.NoError(t, l.set("t", fieldDefaultRules, "{}"))
	l.equal(terms(l.add("t", annotated(`"int"`, "", "{}"))), `1["override"]`)
}

func TestVersionProperty(t *testing.T) {
	l := newTopic(t)
	suite.NoError(t, l.set("", fieldLevel, `"NONE"`))
	for _, step := range []struct {
		text          string
		version, want int
	}{
		{`"int"`, 1, 1}, {`"long"`, 0, 2}, {`"int"`, 0, 1}, {`"long"`, schema.Latest, 2},
		{`"int"`, schema.Latest, 3}, {`"int"`, 4, 4}, {`"int"`, 3, 3},
	} {
		v, err := l.register(
			Registration{Subject: "s", Definition: avro(step.text), Version: step.version})
		suite.NoError(t, err)
		l.equal(terms(v), fmt.Sprintf(`%d{"confluent:version":"%[1]d"}`, step.want))
	}
	numbered := annotated(`"int"`, `{"properties":{"confluent:version":"1"}}`, "")
	l.equal(value(l.Lookup("s", numbered, false, false)).ID, "1")
	l.add("t", avro(`"int"`))
	l.equal(terms(l.add("t", numbered)), "1")
}

func TestChecksThatTheConfigSelects(t *testing.T) {
	l := newTopic(t)
	faults := func(subject string, d schema.Definition) int {
		return len(suite.Must(l.Check(subject, 0, d)))
	}
	suite.NoError(t, l.set("groups", fieldGroup, `"major"`))
	const one, two = `{"properties":{"major":"1"}}`, `{"properties":{"major":"2"}}`
	l.add("groups", annotated(`"int"`, one, ""))
	l.add("groups", annotated(`"string"`, two, ""))
	l.equal(faults("groups", annotated(`"long"`, one, "")), "0")
	l.equal(faults("groups", annotated(`"bytes"`, one, "")), "1")
	l.equal(faults("groups", avro(`"long"`)), "1")

	suite.NoError(t, l.set("fields", fieldValidateFields, "true"))
	suite.NoError(t, l.set("fields", fieldLevel, `"NONE"`))
	l.add("fields", annotated(`"int"`, `{"properties":{"confluent:reserved":"pin, old"}}`, ""))
	l.equal(faults("fields", annotated(`"int"`, "{}", "")), "2")
	for _, d := range []schema.Definition{record("R", "a", "old"),
		{Type: schema.JSON, Text: `{"properties":{"a":{},"old":{}}}`},
		{Type: schema.Protobuf, Text: `syntax="proto3"; message A {} message B { bool old = 1; }`},
	} {
		l.equal(faults("fields", d), "1")
	}

	const decimal = `["null",{"type":"bytes","logicalType":"decimal","precision":%d,"scale":%d}]`
	l.add("logical", avro(fmt.Sprintf(decimal, 9, 2)))
	l.equal(faults("logical", avro(fmt.Sprintf(decimal, 9, 4))), "0")
	suite.NoError(t, l.set("logical", fieldPolicy, `"LOGICAL"`))
	l.equal(faults("logical", avro(fmt.Sprintf(decimal, 9, 4))), "1")
	l.equal(faults("logical", avro(fmt.Sprintf(decimal, 12, 2))), "0")
}

func TestGUIDWithMetadataAndRules(t *testing.T) {
	l := newTopic(t)
	v := l.add("s", annotated(`"int"`, `{"properties":{"k":"v"},"tags":{"f":["B","A"]}}`,
		rules("mask=x")))
	l.equal(v.GUID, guid(md5.Sum([]byte("\"int\"\x01fABkv\x01maskTRANSFORMWRITEREADCELx"))).String())
	former := guid(md5.Sum(fmt.Appendf(nil, "%s%s%s", v.Text, v.Metadata, v.RuleSet)))
	l.equal(value(l.ByGUID(former.String())).ID, "1")
	// The first has another spelling, and the second only the same GUID.
	for id, metadata := range []string{`{"properties":{"k":"v"},"tags":{"f":["A","B"]}}`,
		`{"properties":{"k":"v"},"tags":{"f":["AB"]}}`} {
		l.equal(l.add("t", annotated(`"int"`, metadata, rules("mask=x"))).ID, fmt.Sprint(id+1))
	}
}

func TestInlinedReferences(t *testing.T) {
	l := newTopic(t)
	const inner = `{"type":"fixed","name":"F","size":1,"aliases":["A","B"]}`
	l.add("inner", avro(inner))
	l.add("s", avro(`["null","F"]`, schema.Reference{Name: "F", Subject: "inner", Version: 1}))
	inlined := func(old, new string) schema.Definition {
		return avro(`["null",` + strings.Replace(inner, old, new, 1) + `]`)
	}
	l.equal(value(l.Lookup("s", inlined("", ""), true, false)).ID, "2")
	l.equal(l.add("s", inlined(`"A","B"`, `"B","A"`)).ID, "2")
	l.fails(CodeSchemaNotFound)(l.Lookup("s", inlined("1", "2"), false, false))
	l.fails(CodeSchemaNotFound)(l.Lookup("s", inlined("1", `1,"doc":"x"`), false, false))
	l.fails(CodeInvalidSchema)(l.Lookup("s", avro(`["null","F"]`), false, false))
}

func TestKeyKeepsItsID(t *testing.T) {
	l := newTopic(t)
	l.add("a-key", avro(`"int"`))
	l.add("b-key", annotated(`"int"`, `{"properties":{"a":"1"}}`, ""))
	l.add("b-key", annotated(`"long"`, `{"properties":{"a":"2"}}`, ""))
	suite.NoError(t, l.set("", fieldDefaultMetadata, `{"properties":{"b":"1"}}`))
	l.equal(l.add("a-key", avro(`"int"`)).ID, "1")
	l.equal(l.add("b-key", avro(`"int"`)).ID, "2")
	l.equal(terms(l.add("a-key", avro(`"long"`))), `2{"b":"1"}`)
}

func TestVersionOfRelease04KeepsItsID(t *testing.T) {
	for subject, afterNewRule := range map[string]string{"s-key": "2", "s-value": "4"} {
		l := newTopic(t)
		suite.NoError(t, l.set("", fieldLevel, `"NONE"`))
		l.add(subject, avro(`"int"`))
		e := &entry{subject: subject, version: 2, id: 2,
			content: newContent(subject, annotated(`"int"`, `{"properties":{"a":"1"}}`, ""))}
		e.guid = e.jsonSum
		e.hasGUID = true
		l.append(l.put(e.key(), e.value())...)
		l.add(subject, annotated(`"long"`, `{"properties":{"a":"2"}}`, ""))
		l.equal(l.add(subject, avro(`"int"`)).ID, "2")
		l.equal(value(l.Lookup(subject, avro(`"int"`), false, false)).ID, "2")
		suite.NoError(t, l.set("", fieldOverrideRules, rules("mask=x")))
		l.equal(l.add(subject, avro(`"int"`)).ID, afterNewRule)
	}
}

func TestRecordNameSubjectKeepsItsIDOrStops(t *testing.T) {
	const subject = "orders-com.acme.Key"
	l := newTopic(t)
	plain := Registration{Subject: subject, Definition: avro(`"int"`)}
	id := func() int { return value(l.register(plain)).ID }
	l.add(subject, plain.Definition)
	l.add("common.proto", plain.Definition)
	suite.NoError(t, l.set("", fieldDefaultMetadata, `{"properties":{"owner":"ann"}}`))
	suite.NoError(t, l.set("", fieldOverrideRules,
		`{"domainRules":[{"name":"hide","type":"ENCRYPT","tags":["PII"]}]}`))
	l.equal(id(), "1")

	suite.NoError(t, l.set(subject, fieldOverrideMetadata, `{"tags":{"**":["PII"]}}`))
	l.fails(CodeNotPermitted)(l.register(plain))
	l.equal(value(l.Lookup(subject, plain.Definition, false, false)).ID, "1")
	suite.NoError(t, l.write(l.SetMode(subject, ReadOnly, true)))
	l.equal(id(), "1")
	suite.NoError(t, l.write(l.SetMode(subject, ReadWrite, true)))
	accepted := plain
	accepted.Version = 2
	l.equal(value(l.register(accepted)).ID, "2")
	l.equal(id(), "2")

	suite.NoError(t, l.set(subject, fieldDefaultMetadata, `{"properties":{"owner":"bob"}}`))
	l.equal(id(), "2")
	suite.NoError(t, l.set("", fieldOverrideRules, rules("mask=x")))
	l.fails(CodeNotPermitted)(l.register(plain))
	l.equal(l.add("common.proto", plain.Definition).ID, "1")
}

func TestKeyOfAnotherRegistryKeepsTheIDThatClientsHave(t *testing.T) {
	for servedBy04, ids := range map[bool]string{false: "1 1", true: "2 3"} {
		l := newTopic(t)
		for i, metadata := range []string{"", `{"properties":{"a":"1"}}`} {
			e := &entry{subject: "s-key", version: i + 1, id: i + 1,
				content: newContent("s-key", annotated(`"int"`, metadata, ""))}
			l.append(l.put(e.key(), e.value())...)
		}
		if servedBy04 {
			l.append(l.Unrecorded(l.Floors())...)
		}
		want, afterNewVersion, _ := strings.Cut(ids, " ")
		for range 2 { // the first registration notes the upgrade
			l.equal(value(l.Lookup("s-key", avro(`"int"`), false, false)).ID, want)
			l.equal(l.add("s-key", avro(`"int"`)).ID, want)
		}
		l.add("s-key", annotated(`"int"`, `{"properties":{"a":"2"}}`, ""))
		l.equal(l.add("s-key", avro(`"int"`)).ID, afterNewVersion)
	}
}

func TestVersionThatConfluentAddedToInheritKeepsItsID(t *testing.T) {
	const layer = `{"properties":{"owner":"ann"}}`
	for _, subject := range []string{"s-key", "s-value", "com.acme.Key"} {
		l := newTopic(t).lines(line(confluentKey, subject, 1, 1, `"int"`) +
			line(confluentKey, subject, 2, 2, `"int"`, `"metadata":`+layer))
		suite.NoError(t, l.set("", fieldDefaultMetadata, layer))
		for _, mode := range []Mode{ReadWrite, ReadOnly} {
			suite.NoError(t, l.write(l.SetMode(subject, mode, true)))
			l.equal(l.add(subject, avro(`"int"`)).ID, "2")
		}
	}
}
