package confluent

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/serde"
)

// rowOf returns an event whose row has a column for each letter, with the letter as its value.
func rowOf(t *testing.T, columns string) data.Value {
	var fields, values []string
	for _, name := range columns {
		fields = append(fields, fmt.Sprintf(`{"field":"%c","type":"string"}`, name))
		values = append(values, fmt.Sprintf(`"%c":"%[1]c"`, name))
	}
	return envelope(t, `{"type":"struct","name":"db.Envelope","fields":[{"field":"after",
		"type":"struct","name":"db.Value","fields":[`+strings.Join(fields, ",")+`]}]}`,
		`{"after":{`+strings.Join(values, ",")+`}}`)
}

var columnDeclaration = regexp.MustCompile(`string (.) = (\d+)`)

// numbersOf returns the columns in the schema of a record, such as "a1 c3".
func (f *fixture) numbersOf(raw []byte, err error) string {
	suite.NoError(f, err)
	payload, err := serde.New(f.client, serde.Options{}).Open(f.Context(), "", raw, nil)
	suite.NoError(f, err)
	var columns []string
	for _, m := range columnDeclaration.FindAllStringSubmatch(payload.Text, -1) {
		columns = append(columns, m[1]+m[2])
	}
	return strings.Join(columns, " ")
}

func TestProtobufFieldsKeepTheirNumbers(t *testing.T) {
	for _, restart := range []bool{false, true} {
		f := newFixture(t)
		suite.NoError(f, f.client.SetLevel(t.Context(), "", "FULL_TRANSITIVE"))
		source := f.open(schema.Protobuf, convert.Role{}, "")
		for _, step := range [][2]string{{"abc", "a1 b2 c3"}, {"ac", "a1 c3"}, {"abc", "a1 b2 c3"},
			{"ad", "a1 d4"}, {"eac", "e5 a1 c3"}, {"ac", "a1 c3"}} {
			if restart {
				source = f.open(schema.Protobuf, convert.Role{}, "")
			}
			raw, err := source.Append(t.Context(), []byte{}, "t", rowOf(t, step[0]))
			if got := f.numbersOf(raw, err); got != step[1] {
				t.Errorf("%s: got %s, want %s", step[0], got, step[1])
			}
			if got := f.consume(raw); strings.Count(got, `"a":"a"`) != 1 {
				t.Errorf("%s: the record is %s", step[0], got)
			}
		}
		if versions, err := f.client.Versions(t.Context(), "t-value", true); len(versions) != 4 {
			t.Error(versions, err)
		}
	}
}

func TestNumbersOfAnotherProgramsVersions(t *testing.T) {
	f := newFixture(t)
	f.register(schema.Avro, `"int"`)
	f.register(schema.Protobuf, `syntax = "proto3"; message Other { string a = 9; }`)
	for _, fields := range []string{
		"string a = 1; string b = 2; string c = 3; reserved 4, 100 to max;",
		"string a = 1; string c = 2;",
	} {
		f.register(schema.Protobuf, `syntax = "proto3"; package db;
			message Envelope { .db.Envelope.Value after = 1; message Value { `+fields+` } }`)
	}
	suite.NoError(f, f.client.DeleteVersion(t.Context(), "t-value", 3, false))
	source := f.open(schema.Protobuf, convert.Role{}, "")
	f.intercept = func(_ http.ResponseWriter, r *http.Request) bool { return r.Method != "GET" }
	_, err := source.Append(t.Context(), []byte{}, "t", rowOf(t, "abc"))
	if classOf(err) != "outage" {
		t.Errorf("without the versions: %v", err)
	}
	f.intercept = nil
	for _, step := range [][2]string{{"ac", "a1 c2"}, {"abc", "a1 b5 c2"}} {
		got := f.numbersOf(source.Append(t.Context(), []byte{}, "t", rowOf(t, step[0])))
		if got != step[1] {
			t.Errorf("%s: got %s, want %s", step[0], got, step[1])
		}
	}
}
