package state

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/schema"
)

// line returns a SCHEMA record. The key has %s for the subject and version.
func line(key, subject string, version, id int, text string, more ...string) string {
	place := fmt.Sprintf(`"subject":%q,"version":%d`, subject, version)
	if text == "" {
		return fmt.Sprintf(key, place) + "\n"
	}
	return fmt.Sprintf(key+` {%[1]s,"id":%d,"schema":%q%s}`+"\n", place, id, text,
		strings.Join(append([]string{""}, more...), ","))
}

const (
	confluentKey = `{"keytype":"SCHEMA",%s,"magic":1}`
	karapaceKey  = `{%s,"magic":1,"keytype":"SCHEMA"}`
	deleted      = `"deleted":true`
)

func redpandaKey(seq int) string {
	return fmt.Sprintf(`{"keytype":"SCHEMA","seq":%d,"node":0,%%s,"magic":1}`, seq)
}

func TestConfluent(t *testing.T) {
	const guid = "11111111-2222-3333-4444-555555555555"
	l := newTopic(t).lines(`{"keytype":"NOOP","magic":0}
		{"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"FULL","alias":null}
		{"keytype":"CONTEXT","tenant":"default","context":".x","magic":0} {"context":".x"}
		{"keytype":"ASSOC","resourceName":"orders","magic":0} {"lifecycle":"WEAK"}
		not-json value
		` + line(confluentKey, "a", 1, 1, `"int"`, `"guid":"`+guid+`"`, `"ts":17`, `"md5":"AA=="`) +
		line(confluentKey, "broken", 1, 2, `{"type":"nonsense"}`) +
		line(confluentKey, "gone", 1, 3, `"long"`) +
		`{"keytype":"DELETE_SUBJECT","subject":"gone","magic":0} {"subject":"gone","version":1}
		{"keytype":"CLEAR_SUBJECT","subject":"gone","magic":0} {"subject":"gone"}
		{"keytype":"MODE","subject":"b","magic":0} {"subject":"b","mode":"IMPORT"}
		` + line(confluentKey, "b", 1, 3, `"bytes"`) +
		line(confluentKey, "zombie", 1, 1, `"float"`) +
		line(confluentKey, ":.x:a", 1, 1, "syntax = \"proto3\";\n\nmessage A {\n}\n",
			`"schemaType":"PROTOBUF"`))
	l.equal(l.summary(), ":.x:a/1=1 a/1=1 b/1=3 broken/1=2")
	l.equal(fmt.Sprintln(l.skipped, l.level("a"), value(l.ByGUID(guid)).ID), "2 FULL 1\n")
	l.equal(l.add("other", avro(`"int"`)).GUID, guid)
	l.equal(l.add(":.x:a", schema.Definition{Type: schema.Protobuf,
		Text: `syntax="proto3"; message A{}`}).ID, "1")
	l.equal(l.add("broken", avro(`{"type":"nonsense"}`)).ID, "2")
	l.fails(CodeIncompatible)(l.register(Registration{Subject: "broken", Definition: avro(`"int"`)}))
	for _, subject := range []string{"a", "other"} {
		suite.NoError(l.t, l.deleteVersion(subject, 1, false))
		suite.NoError(l.t, l.deleteVersion(subject, 1, true))
	}
	l.survivesCompaction() // or else the zombie's record would take ID 1
}

// Karapace sorts the members of objects, and its older releases spell keys in another order.
var karapaceRecords = line(karapaceKey, "orders-value", 1, 1,
	`{"a":1,"fields":[],"name":"Order","type":"record","z":2}`) +
	line(confluentKey, "copy", 1, 1,
		`{"a": 1, "fields": [], "name": "Order", "type": "record", "z": 2}`) +
	line(karapaceKey, "json", 1, 2, `{"properties":{},"type":"object"}`, `"schemaType":"JSON"`) +
	line(karapaceKey, "soft", 1, 3, `{"type": "int"}`) +
	line(karapaceKey, "soft", 1, 3, `{"type":"int"}`, deleted) +
	line(karapaceKey, "orphan", 1, 4, `"long"`) + line(confluentKey, "orphan", 1, 0, "") +
	`{"subject":"json","magic":0,"keytype":"CONFIG"} {"compatibilityLevel":"NONE"}`

func TestKarapace(t *testing.T) {
	l := newTopic(t).lines(karapaceRecords)
	order := avro(`{"type":"record","name":"Order","fields":[],"z":2,"a":1}`)
	l.add("orders-value", order)
	l.add("copy", order)
	l.add("json", schema.Definition{Type: schema.JSON, Text: `{"type": "object", "properties": {}}`})
	l.equal(l.summary(), "copy/1=1 json/1=2 orders-value/1=1 soft/1=3-")
	suite.NoError(l.t, l.deleteSubject("json", false))
	suite.NoError(l.t, l.deleteSubject("json", true))
	suite.NoError(l.t, l.deleteVersion("soft", 1, true))
	suite.NoError(l.t, l.deleteVersion("copy", 1, false))
	l.survivesCompaction()
}

// Odradek 0.4 kept the spelling of a JSON Schema's numbers.
func TestFormerNumbersKeepTheirID(t *testing.T) {
	l := newTopic(t).lines(line(confluentKey, "a", 1, 1, `{"minimum":1e-05}`, `"schemaType":"JSON"`))
	l.add("a", schema.Definition{Type: schema.JSON, Text: `{"minimum": 0.00001}`})
	l.add("b", schema.Definition{Type: schema.JSON, Text: `{"minimum": 1e-05}`})
	l.equal(l.summary(), "a/1=1 b/1=1")
}

func TestRedpanda(t *testing.T) {
	at := func(seq int, subject string, id int, more ...string) string {
		return line(redpandaKey(seq), subject, 1, id,
			fmt.Sprintf(`{"type":"int","of":%q}`, subject), more...)
	}
	// b loses the race for offset 1, and retries.
	race := at(0, "first", 1) + at(1, "a", 2) + at(1, "b", 2) + at(3, "b", 3) + at(4, "a", 2, deleted)
	for _, c := range []struct{ name, records, want string }{
		{"original", race, "a/1=2- b/1=3 first/1=1"},
		{"copied to higher offsets", "@100\n" + race, "a/1=2- b/1=3 first/1=1"},
		{"copied after compaction", at(7, "a", 2) + at(7, "b", 2) + at(9, "c", 3), "a/1=2 c/1=3"},
		{"copied with transaction markers",
			at(0, "a", 1) + "@2\n" + at(1, "b", 2) + "@4\n" + at(2, "c", 3) + "@6\n" + at(3, "d", 4),
			"a/1=1 b/1=2 c/1=3 d/1=4"},
		{"copied twice", race + race + at(5, "c", 4) + at(6, "d", 5) + at(7, "e", 6),
			"a/1=2- b/1=3 c/1=4 d/1=5 e/1=6 first/1=1"},
		{"winner compacted", "@2\n" + at(1, "b", 2) + at(3, "c", 3), "c/1=3"},
		{"winner compacted at the end", at(0, "a", 1) + "@2\n" + at(1, "b", 2), "a/1=1"},
		{"deleted permanently", race + line(redpandaKey(1), "a", 1, 0, "") +
			line(redpandaKey(4), "a", 1, 0, ""), "b/1=3 first/1=1"},
		{"settings", `{"keytype":"CONFIG","seq":0,"node":0,"subject":"a","magic":0} ` +
			`{"compatibilityLevel":"NONE"}` + "\n" + at(1, "a", 1) +
			`{"keytype":"DELETE_SUBJECT","seq":2,"node":0,"subject":"a","magic":0} ` +
			`{"subject":"a","version":1}`, "a/1=1-"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newTopic(t).lines(c.records)
			l.equal(l.summary(), c.want)
			if c.name == "copied twice" {
				return // compaction can reorder duplicates
			}
			suite.NoError(l.t, l.write(nil, nil))
			for _, subject := range l.Subjects(Filter{Deleted: true}) {
				_ = l.deleteSubject(subject, false)
				suite.NoError(l.t, l.deleteSubject(subject, true))
				l.survivesCompaction()
			}
		})
	}
}

// TestCompaction applies random requests to the records of other registries. No compaction may
// change the state, and no ID its schema.
func TestCompaction(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		l := newTopic(t).lines(line(redpandaKey(0), "a", 1, 1, `"int"`) +
			line(karapaceKey, "a", 2, 2, `"long"`) + line(karapaceKey, "b", 1, 2, `"long"`) +
			`{"subject":"a","magic":0,"keytype":"CONFIG"} {"compatibilityLevel":"NONE"}`)
		suite.NoError(l.t, l.write(nil, nil))
		meanings := map[string]string{}
		for range rapid.IntRange(1, 20).Draw(r, "steps") {
			subject := rapid.SampledFrom([]string{"a", "b", ":.x:a"}).Draw(r, "subject")
			n, flag := rapid.IntRange(1, 3).Draw(r, "n"), rapid.Bool().Draw(r, "flag")
			switch rapid.IntRange(0, 4).Draw(r, "request") {
			case 0:
				_ = l.deleteVersion(subject, n, flag)
			case 1:
				_ = l.deleteSubject(subject, flag)
			case 2:
				_ = l.set(subject, fieldNormalize, fmt.Sprint(flag))
			case 3:
				l = l.compacted(len(l.log) * n / 3)
			default:
				_, _ = l.register(Registration{Subject: subject,
					Definition: avro([]string{`"int"`, `"long"`, `"double"`}[n-1])})
			}
			for _, v := range l.Schemas(Filter{Prefix: anyContext, Deleted: true}) {
				id := fmt.Sprint(contextOf(v.Subject), v.ID)
				if old, known := meanings[id]; known && old != v.Text {
					r.Fatalf("ID %s was %s, and is %s", id, old, v.Text)
				}
				meanings[id] = v.Text
			}
		}
		l.survivesCompaction()
	})
}

// FuzzApply checks that no record breaks the state or the requests that follow it.
func FuzzApply(f *testing.F) {
	f.Add(karapaceRecords)
	f.Add(line(redpandaKey(5), "a", 1, 1, `"A"`,
		`"references":[{"name":"A","subject":"a","version":1}]`))
	f.Fuzz(func(t *testing.T, records string) {
		l := newTopic(t).lines(records)
		for _, v := range l.Schemas(Filter{Prefix: anyContext, Deleted: true}) {
			if _, err := l.ByID(v.Subject, v.ID); err != nil {
				t.Fatal(err)
			}
			_, _ = l.Config(v.Subject, true)
			_, _, _ = l.Register(Registration{Subject: v.Subject, Definition: avro(`"int"`)})
			_, _, _ = l.DeleteVersion(v.Subject, v.Version.Version, v.Deleted)
		}
		l.Contexts()
	})
}
