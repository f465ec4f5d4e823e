package state

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestEncryptedPropertiesAreWithheld(t *testing.T) {
	const (
		stored = `{"properties":{"__enc__":"true","owner":"ann","pin":"Q0lQSEVS"},"sensitive":["pin"]}`
		plain  = `{"properties":{"owner":"ann","pin":"1234"},"sensitive":["pin"]}`
		unset  = `{"properties":{"__enc__":"true","owner":"ann"},"sensitive":["pin"]}`
	)
	l := newTopic(t).lines(line(confluentKey, "a-value", 1, 1, `"int"`, `"metadata":`+stored) +
		line(confluentKey, "b-value", 1, 1, `"int"`, `"metadata":`+stored) +
		line(confluentKey, "c-value", 1, 2, `"int"`, `"metadata":`+unset))
	served := value(l.ByID("a-value", 1))
	l.equal(terms(served), `1{"odradek:undecrypted":"pin","owner":"ann"}`)
	l.equal(value(l.Lookup("a-value", served.Definition, false, false)).ID, "1")
	l.equal(l.add("a-value", avro(`"int"`)).ID, "1")
	l.equal(terms(l.add("c-value", avro(`"long"`))), `2{"owner":"ann"}`)

	l.fails(CodeNotPermitted)(
		l.register(Registration{Subject: "a-value", Definition: avro(`"long"`)}))
	l.fails(CodeNotPermitted)(l.register(Registration{Subject: "new", Definition: served.Definition}))
	suite.NoError(t, l.set("a-value", fieldGroup, `"pin"`))
	l.fails(CodeIncompatible)(
		l.register(Registration{Subject: "a-value", Definition: annotated(`"string"`, plain, "")}))
	l.add("a-value", annotated(`"int"`, plain, ""))
	l.equal(terms(l.add("a-value", avro(`"long"`))), `3{"owner":"ann","pin":"1234"}`)

	_, records, _ := l.DeleteVersion("a-value", 1, false)
	l.equal(strings.Contains(string(records[0].Value), stored), "true") // for the way back

	suite.NoError(t, l.write(l.SetMode("b-value", Import, true)))
	l.equal(terms(value(l.register(Registration{Subject: "b-value", ID: 1, Version: 1,
		Definition: annotated(`"int"`, plain, "")}))), `1{"owner":"ann","pin":"1234"}`)
	l.equal(len(l.Undecrypted()), "1")
	l.survivesCompaction()
}
