package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// topic is a state with its log.
type topic struct {
	*State
	t       testing.TB
	log     []Record
	next    int64
	skipped int
}

func newTopic(t testing.TB) *topic { return &topic{State: New(Options{}), t: t} }

func (l *topic) append(records ...Record) {
	for _, r := range records {
		r.Offset = l.next
		l.log, l.next = append(l.log, r), l.next+1
		if l.Apply(r) != nil {
			l.skipped++
		}
	}
}

// lines appends records, one per line, as "KEY VALUE", "KEY" for a tombstone, or "@OFFSET".
func (l *topic) lines(text string) *topic {
	for line := range strings.Lines(strings.TrimSpace(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, _ := fmt.Sscanf(key, "@%d", &l.next); n == 0 {
			l.append(Record{Key: []byte(key), Value: []byte(value)})
		}
	}
	return l
}

// write appends what a transaction would.
func (l *topic) write(records []Record, err error) error {
	l.t.Helper()
	if before := l.skipped; err == nil {
		l.append(l.NoteUpgrade()...)
		l.append(records...)
		l.append(l.Repairs()...)
		l.append(l.Unrecorded(l.Floors())...)
		if l.skipped > before {
			l.t.Fatalf("the state skips one of its own records: %s", records[0].Value)
		}
	}
	return err
}

func (l *topic) register(r Registration) (Version, error) {
	v, records, err := l.Register(r)
	return v, l.write(records, err)
}

func (l *topic) add(subject string, d schema.Definition) Version {
	l.t.Helper()
	v, err := l.register(Registration{Subject: subject, Definition: d})
	suite.NoError(l.t, err)
	return v
}

func (l *topic) deleteVersion(subject string, version int, permanent bool) error {
	_, records, err := l.DeleteVersion(subject, version, permanent)
	return l.write(records, err)
}

func (l *topic) deleteSubject(subject string, permanent bool) error {
	_, records, err := l.DeleteSubject(subject, permanent)
	return l.write(records, err)
}

func (l *topic) set(scope, field, value string) error {
	return l.write(l.SetConfig(scope, Config{field: []byte(value)}))
}

// fails checks the code of the last result, which is an error.
func (l *topic) fails(code int) func(results ...any) {
	return func(results ...any) {
		l.t.Helper()
		err, _ := results[len(results)-1].(error)
		if e, ok := errors.AsType[*Error](err); !ok || e.Code != code {
			l.t.Errorf("got %#v, want code %d", err, code)
		}
	}
}

func (l *topic) equal(got any, want string) {
	l.t.Helper()
	if text := fmt.Sprint(got); text != want {
		l.t.Errorf("got  %s\nwant %s", text, want)
	}
}

// compacted loads the log after a compaction of the records before an index, tombstones included.
func (l *topic) compacted(before int) *topic {
	c := newTopic(l.t)
	for i, r := range l.log {
		if i >= before || len(r.Value) > 0 && !slices.ContainsFunc(l.log[i+1:before],
			func(later Record) bool { return string(later.Key) == string(r.Key) }) {
			c.next = r.Offset
			c.append(r)
		}
	}
	c.next = l.next
	return c
}

// survivesCompaction checks that no compaction changes the state.
func (l *topic) survivesCompaction() {
	l.t.Helper()
	for before := range len(l.log) + 1 {
		if got, want := l.compacted(before).dump(), l.dump(); got != want {
			l.t.Fatalf("after compacting %d records:\ngot  %s\nwant %s", before, got, want)
		}
	}
}

// summary lists the versions as subject/version=ID, with a minus sign if soft-deleted.
func (l *topic) summary() string {
	var all []string
	for _, v := range l.Schemas(Filter{Prefix: anyContext, Deleted: true}) {
		all = append(all, fmt.Sprintf("%s/%d=%d%s", v.Subject, v.Version.Version, v.ID,
			map[bool]string{true: "-"}[v.Deleted]))
	}
	return strings.Join(all, " ")
}

func (l *topic) dump() string {
	return fmt.Sprintf("%v %v %s %s", l.Schemas(Filter{Prefix: anyContext, Deleted: true}),
		l.Floors(), rowsOf(l.configs), rowsOf(l.modes))
}

func avro(text string, references ...schema.Reference) schema.Definition {
	return schema.Definition{Text: text, References: references}
}

// record returns an Avro record whose fields have no defaults, from their names.
func record(name string, fields ...string) schema.Definition {
	for i, f := range fields {
		field, typeName, _ := strings.Cut(f+":int", ":")
		typeName, _, _ = strings.Cut(typeName, ":")
		fields[i] = fmt.Sprintf(`{"name":%q,"type":%q}`, field, typeName)
	}
	return avro(fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`,
		name, strings.Join(fields, ",")))
}

func value[T any](v T, _ error) T { return v }

func TestIdentity(t *testing.T) {
	l := newTopic(t)
	first := l.add("a", avro(`{"type": "string"}`))
	l.equal(first.Text+" "+first.GUID, `"string" 095d71cf-1255-6b9d-5e33-0ad575b3df5d`)
	l.add("a", avro(`"string"`))
	l.add(":.:b", avro(` "string" `))
	l.add("c", schema.Definition{Type: schema.JSON, Text: `{"type":"string"}`})
	l.add(":.x:a", avro(`"int"`))
	l.add(":.x:b", avro(`"string"`))
	tagged := avro(`"string"`)
	tagged.Metadata = []byte(`{"tags": {}, "properties": {"owner": "<me>"}}`)
	l.add("b", tagged)
	l.add("d", tagged)
	l.add("d", avro(`"string"`)) // a serializer sends no metadata
	l.equal(l.summary(), ":.x:a/1=1 :.x:b/1=2 a/1=1 b/1=1 b/2=3 c/1=2 d/1=3")
	l.equal(string(value(l.ByID("", 3)).Metadata), `{"properties":{"owner":"<me>"},"tags":{}}`)
	l.equal(value(l.ByID(":.x:", 1)).Text, `"int"`)
	l.equal(value(l.ByID("b", 1)).Subject, "b")
	l.equal(value(l.ByGUID(strings.ToUpper(first.GUID))).ID, "1")
	l.equal(len(l.UsesOfGUID(first.GUID)), "3")
	l.equal(len(value(l.Uses("", 1, false))), "2")
	l.fails(CodeSchemaNotFound)(l.ByID(":.y:a", 1))
	l.equal(l.Contexts(), "[. .x]")
	l.equal(l.Subjects(Filter{}), "[a b c d]")
	l.equal(l.Subjects(Filter{Prefix: ":.x:"}), "[:.x:a :.x:b]")
	l.equal(l.Subjects(Filter{Prefix: ":*:b"}), "[:.x:b b]")
	l.survivesCompaction()
}

func TestNormalize(t *testing.T) {
	l := newTopic(t)
	one, other := avro(`{"type":"int","b":1,"a":2}`), avro(`{"type":"int","a":2,"b":1}`)
	l.add("s", one)
	l.equal(value(l.Lookup("s", other, false, false)).ID, "1")
	l.equal(value(l.Lookup("s", other, true, false)).ID, "1")
	suite.NoError(l.t, l.set("", fieldNormalize, "true"))
	l.equal(l.add("s", other).ID, "1")
	l.equal(l.add("t", one).Text, other.Text)
}

func TestInvalidRequests(t *testing.T) {
	l := newTopic(t)
	l.add("a", avro(`"int"`))
	for _, c := range []struct {
		code int
		Registration
	}{
		{CodeInvalidSchema, Registration{Subject: "a"}},
		{CodeInvalidSchema, Registration{Subject: "a", Definition: avro(`{`)}},
		{CodeInvalidSchema, Registration{Subject: "a", Definition: avro("\"\xff\"")}},
		{CodeInvalidSchema, Registration{Subject: "a",
			Definition: schema.Definition{Type: "XML", Text: "x"}}},
		{CodeInvalidSchema, Registration{Subject: "a", Definition: avro(`"long"`), Version: 7}},
		{CodeInvalidSchema, Registration{Subject: "a",
			Definition: schema.Definition{Text: `"long"`, Metadata: []byte(`[]`)}}},
		{CodeInvalidSchema, Registration{Subject: "b",
			Definition: avro(`"long"`, schema.Reference{Name: "A", Subject: ":.::.:a", Version: 1})}},
		{CodeTooLarge, Registration{Subject: "a", Definition: avro(strings.Repeat(" ", 1<<20))}},
		{CodeNotPermitted, Registration{Subject: "a", Definition: avro(`"long"`), ID: 7}},
		{CodeInvalidSubject, Registration{Subject: ":.x:", Definition: avro(`"int"`)}},
		{CodeInvalidSubject, Registration{Subject: "a\n", Definition: avro(`"int"`)}},
		{CodeInvalidSubject, Registration{Subject: ":*:a", Definition: avro(`"int"`)}},
		{CodeInvalidSubject, Registration{Subject: ":.::.x:a", Definition: avro(`"int"`)}},
		{CodeInvalidSubject, Registration{Subject: ":.x y:a", Definition: avro(`"int"`)}},
	} {
		l.fails(c.code)(l.register(c.Registration))
	}
	l.fails(CodeInvalidVersion)(l.Version("a", 0, false))
	l.fails(CodeVersionNotFound)(l.Version("a", 2, false))
	l.fails(CodeSubjectNotFound)(l.Version("b", 1, false))
	l.fails(CodeSubjectNotFound)(l.Lookup("b", avro(`"int"`), false, false))
	l.fails(CodeInvalidLevel)(l.set("a", fieldLevel, `"SIDEWAYS"`))
	l.fails(CodeInvalidLevel)(l.set("a", fieldNormalize, `"yes"`))
	l.fails(CodeInvalidLevel)(l.set("a", "level", `"FULL"`))
	l.fails(CodeInvalidMode)(l.SetMode("a", "WRITEONLY", false))
}

func TestLevels(t *testing.T) {
	// A record reads the data of one that has all its fields. Version 2 has a and b.
	for _, c := range []struct{ first, candidate, accepting string }{
		{"a b", "b a",
			"NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE"},
		{"c", "b a", "NONE BACKWARD FORWARD FULL"},
		{"a", "a", "NONE BACKWARD BACKWARD_TRANSITIVE"},
		{"a", "b", "NONE BACKWARD"},
		{"a", "a b c", "NONE FORWARD FORWARD_TRANSITIVE"},
		{"d", "a b c", "NONE FORWARD"},
		{"a", "c", "NONE"},
	} {
		var accepting []string
		for _, level := range []Level{None, Backward, BackwardTransitive, Forward, ForwardTransitive,
			Full, FullTransitive} {
			l := newTopic(t)
			suite.NoError(l.t, l.set("", fieldLevel, `"none"`))
			first := record("R", strings.Fields(c.first)...)
			first.Text = `{"doc":"first",` + first.Text[1:]
			l.add("s", first)
			l.add("s", record("R", "a", "b"))
			suite.NoError(l.t, l.set("s", fieldLevel, `"`+string(level)+`"`))
			candidate := record("R", strings.Fields(c.candidate)...)
			messages := value(l.Check("s", 0, candidate))
			if _, err := l.register(Registration{Subject: "s", Definition: candidate}); messages == nil {
				suite.NoError(l.t, err)
				accepting = append(accepting, string(level))
			} else {
				l.fails(CodeIncompatible)(err)
			}
		}
		if got := strings.Join(accepting, " "); got != c.accepting {
			t.Errorf("%q after %q is accepted by %s, want %s", c.candidate, c.first, got, c.accepting)
		}
	}
}

func TestCheck(t *testing.T) {
	l := newTopic(t)
	l.add("s", record("R", "a", "price"))
	l.add("s", record("R", "a"))
	messages := strings.Join(value(l.Check("s", schema.Latest, record("R", "price"))), "\n")
	if !strings.Contains(messages, "cannot read version 2") || !strings.Contains(messages, "price") {
		t.Errorf("the messages are %q", messages)
	}
	l.equal(value(l.Check("s", 1, record("R", "price"))), "[]")
	l.equal(value(l.Check("new", schema.Latest, record("R"))), "[]")
	l.equal(len(value(l.Check("s", 0, schema.Definition{Type: schema.JSON, Text: "{}"}))), "1")
	l.fails(CodeVersionNotFound)(l.Check("s", 3, record("R")))
	l.fails(CodeInvalidSchema)(l.Check("new", 0, avro("{")))
	suite.NoError(l.t, l.deleteVersion("s", 2, false))
	l.equal(l.add("s", record("R", "price")).Version.Version, "3")
}

func TestInvalidDefaultsOnlyInStoredSchemas(t *testing.T) {
	l := newTopic(t)
	invalid := avro(`{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":null}]}`)
	l.add("s", record("R"))
	_, err := l.register(Registration{Subject: "s", Definition: invalid})
	if l.fails(CodeInvalidSchema)(err); !strings.Contains(fmt.Sprint(err), "R.a: ") {
		t.Errorf("the error lacks the path: %v", err)
	}
	l.fails(CodeInvalidSchema)(l.Check("s", 0, invalid))
	l.fails(CodeInvalidSchema)(l.Check("s", 1, invalid))

	suite.NoError(l.t, l.set(":.lax:", fieldValidateNew, "false"))
	l.add(":.lax:s", invalid)

	suite.NoError(l.t, l.write(l.SetMode("s", "IMPORT", true)))
	_, err = l.Check("s", 0, invalid)
	suite.NoError(l.t, err)
	_, err = l.register(Registration{Subject: "s", Definition: invalid, ID: 7})
	suite.NoError(l.t, err)
	suite.NoError(l.t, l.write(l.SetMode("s", "READWRITE", false)))

	l = l.compacted(0)
	invalid.Text += " " // so that it has to be parsed
	l.equal(l.add("s", invalid).ID, "7")
	l.equal(value(l.Lookup("s", invalid, false, false)).ID, "7")
	_, err = l.Check("s", schema.Latest, invalid)
	suite.NoError(l.t, err)
	l.add("s", record("R", "a"))
}

func TestDeletion(t *testing.T) {
	l := newTopic(t)
	l.add("s", avro(`"int"`))
	l.add("s", avro(`"long"`))
	suite.NoError(l.t, l.set("s", fieldLevel, `"NONE"`))
	l.fails(CodeVersionNotSoftDeleted)(l.deleteVersion("s", 2, true))
	l.fails(CodeSubjectNotSoftDeleted)(l.deleteSubject("s", true))
	suite.NoError(l.t, l.deleteVersion("s", schema.Latest, false))
	l.fails(CodeVersionSoftDeleted)(l.deleteVersion("s", 2, false))
	l.fails(CodeSchemaNotFound)(l.Lookup("s", avro(`"long"`), false, false))
	l.equal(value(l.Lookup("s", avro(`"long"`), false, true)).Deleted, "true")
	l.equal(value(l.ByID("", 2)).Text, `"long"`)
	l.equal(value(l.Versions("s", Filter{DeletedOnly: true})), "[2]")
	l.add("s", avro(`"long"`))
	l.equal(l.summary(), "s/1=1 s/2=2- s/3=2")
	suite.NoError(l.t, l.deleteSubject("s", false))
	l.fails(CodeSubjectSoftDeleted)(l.deleteSubject("s", false))
	l.fails(CodeNoConfig)(l.Config("s", false))
	l.equal(fmt.Sprint(l.Subjects(Filter{}), l.Subjects(Filter{DeletedOnly: true})), "[] [s]")
	suite.NoError(l.t, l.deleteSubject("s", true))
	l.fails(CodeSchemaNotFound)(l.ByID("", 2))
	l = l.compacted(len(l.log))
	l.add("s", avro(`"string"`))
	l.equal(l.summary(), "s/1=3")
}

func TestReferences(t *testing.T) {
	l := newTopic(t)
	outer := record("Outer", "inner:Inner")
	outer.References = []schema.Reference{{Name: "Inner", Subject: "inner", Version: schema.Latest}}
	l.fails(CodeInvalidSchema)(l.register(Registration{Subject: ":.x:outer", Definition: outer}))
	l.add("inner", record("Inner", "elsewhere"))
	l.add(":.x:inner", record("Inner", "a"))
	l.equal(l.add(":.x:outer", outer).References[0].Version, "1")
	l.equal(value(l.ReferencedBy(":.x:inner", 1)), "[2]")
	l.equal(value(l.ReferencedBy("inner", 1)), "[]")
	l.fails(CodeReferenced)(l.deleteVersion(":.x:inner", 1, false))
	l.fails(CodeReferenced)(l.deleteSubject(":.x:inner", false))

	lost := newTopic(t) // retention has removed the target
	lost.append(l.log[4:]...)
	lost.equal(lost.add(":.x:inner", record("Inner", "other")).Version.Version, "2")

	suite.NoError(l.t, l.deleteSubject(":.x:outer", false))
	suite.NoError(l.t, l.deleteSubject(":.x:inner", false))
	outer.References[0].Version = 1
	l.fails(CodeInvalidSchema)(l.register(Registration{Subject: ":.x:new", Definition: outer}))
	l.fails(CodeReferenced)(l.deleteSubject(":.x:inner", true)) // ID 2 can still be read
	suite.NoError(l.t, l.deleteSubject(":.x:outer", true))
	suite.NoError(l.t, l.deleteSubject(":.x:inner", true))
}

func TestConfig(t *testing.T) {
	l := newTopic(t)
	show := func(scope string, inherit bool) string {
		return string(encode(value(l.Config(scope, inherit))))
	}
	l.equal(show("", false), `{"compatibilityLevel":"BACKWARD"}`)
	suite.NoError(l.t, l.set("", fieldLevel, `"FULL"`))
	suite.NoError(l.t, l.set("", "compatibilityGroup", `"major"`))
	suite.NoError(l.t, l.set(":.x:", fieldLevel, `"NONE"`))
	suite.NoError(l.t, l.set(":.x:a", fieldAlias, `"b"`))
	l.equal(show("a", true), `{"compatibilityGroup":"major","compatibilityLevel":"FULL"}`)
	l.equal(show(":.x:a", false), `{"alias":"b","compatibilityLevel":"NONE"}`)
	l.equal(l.Alias(":.x:a")+" "+l.Alias("a"), ":.x:b a")
	l.fails(CodeNoConfig)(l.Config("a", false))
	l.fails(CodeSubjectNotFound)(l.DeleteConfig("a"))
	_, records, err := l.DeleteConfig(":.x")
	suite.NoError(l.t, l.write(records, err))
	l.equal(l.level(":.x:a"), "FULL")
	l.survivesCompaction()
}

func TestModes(t *testing.T) {
	l := newTopic(t)
	l.add("a", avro(`"int"`))
	suite.NoError(l.t, l.write(l.SetMode("", "readonly", false)))
	l.add("a", avro(`"int"`))
	l.fails(CodeNotPermitted)(l.register(Registration{Subject: ":.x:a", Definition: avro(`"int"`)}))
	l.fails(CodeNotPermitted)(l.deleteSubject("a", false))
	l.fails(CodeNotPermitted)(l.set("a", fieldLevel, `"NONE"`))
	suite.NoError(l.t, l.write(l.SetMode("a", ReadWrite, false)))
	l.add("a", avro(`"long"`))
	suite.NoError(l.t, l.write(l.SetMode("", ReadOnlyOverride, false)))
	l.fails(CodeNotPermitted)(l.deleteSubject("a", false))
	l.equal(fmt.Sprint(value(l.Mode("a", false)), " ", value(l.Mode("a", true))),
		"READWRITE READONLY_OVERRIDE")
	l.fails(CodeNoMode)(l.Mode("b", false))
	l.survivesCompaction()
}

func TestImport(t *testing.T) {
	l := newTopic(t)
	l.add("a", avro(`"int"`))
	l.fails(CodeNotPermitted)(l.SetMode("", Import, false))
	suite.NoError(l.t, l.write(l.SetMode(":.x:", Import, false)))
	suite.NoError(l.t, l.write(l.SetMode("", Import, true)))
	put := func(subject string, version, id int, text string) error {
		_, err := l.register(
			Registration{Subject: subject, Definition: avro(text), ID: id, Version: version})
		return err
	}
	suite.NoError(l.t, put("a", 5, 50, `{"type": "string"}`))
	suite.NoError(l.t, put("a", 5, 50, `{"type": "string"}`))
	suite.NoError(l.t, put("a", 3, 30, `{"type":"only another parser accepts this"}`))
	suite.NoError(l.t, put("b", 0, 50, `"string"`))
	l.fails(CodeNotPermitted)(put("b", 2, 50, `"long"`))
	l.fails(CodeNotPermitted)(put("b", 2, -1, `"long"`))
	l.fails(CodeNotPermitted)(put("b", 0, 0, `"long"`))
	l.fails(CodeNotPermitted)(put("b", 2, 1<<31, `"long"`))
	l.fails(CodeIDMismatch)(put("a", 5, 51, `"long"`))
	l.equal(value(l.ByID("", 50)).Text, `{"type": "string"}`)
	_, records, err := l.DeleteMode("")
	suite.NoError(l.t, l.write(records, err))
	l.add("c", avro(`"long"`))
	l.equal(l.summary(), "a/1=1 a/3=30 a/5=50 b/1=50 c/1=51")
	l.survivesCompaction()
}

func TestForkLeavesTheOriginal(t *testing.T) {
	l := newTopic(t).lines(karapaceRecords)
	original, before := *l, l.dump()
	l.State = l.Fork()
	suite.NoError(l.t, l.deleteSubject("orders-value", false))
	suite.NoError(l.t, l.deleteSubject("orders-value", true))
	l.add("new", avro(`"bytes"`))
	suite.NoError(l.t, l.write(l.SetMode("", ReadOnly, false)))
	l.equal(original.dump(), before)
	l.equal(len(original.put(key{keySchema, "orders-value", 1}, nil)), "2")
}

func rowsOf[V any](t table[V]) (rows []row) {
	t.scan(func(key string, value V) bool {
		rows = append(rows, row{key, value})
		return true
	})
	return rows
}
