package jsonschema

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

var jars = flag.String("jars", "", "the directory of everit's and json-sKema's jars, for TestJava")

type example struct {
	Schema    string
	Documents []string
}

// edges returns examples in which only the first document is valid.
func edges(t *testing.T) (examples []example) {
	text, err := os.ReadFile("testdata/edges.txt")
	suite.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), " | ")
		if line[0] == '/' {
			fields[0] = string(marshal(tree{"pattern": fields[0][1 : len(fields[0])-1]}))
		}
		if line[0] != '#' {
			examples = append(examples, example{fields[0], fields[1:]})
		}
	}
	return examples
}

func TestSchemasThatConfluentAccepts(t *testing.T) {
	for _, e := range edges(t) {
		s, err := parse(e.Schema)
		if err != nil {
			t.Errorf("%s: %v", e.Schema, err)
			continue
		}
		expect(t, e.Schema, s.CheckNew(), "")
		for i, document := range e.Documents {
			if _, err := s.Encode(nil, []byte(document)); (err == nil) != (i == 0) {
				t.Errorf("%s with %s: got %v", e.Schema, document, err)
			}
		}
	}
}

// misused returns each keyword with values of all types, in each draft.
func misused() (examples []example) {
	values := strings.Fields(`null true false 0 -1 1.5 2.0 "" "a" "2" [] ["a"] ["a","a"] [1] [null] ` +
		`[{}] {} {"a":1} {"a":null} {"a":["b"]} {"a":{}}`)
	names := strings.Fields("$id id $anchor $comment $defs definitions title description default " +
		"examples format readOnly deprecated nullable contentEncoding $vocabulary")
	names = append(names, slices.Sorted(maps.Keys(keywords))...)
	for _, draft := range []string{"draft-04", "draft-07", "draft/2020-12"} {
		for _, name := range names {
			for _, value := range values {
				for _, sibling := range []string{"", `"type":"string",`} {
					text := fmt.Sprintf(`{"$schema":"https://json-schema.org/%s/schema",%s%q:%s}`,
						draft, sibling, name, value)
					examples = append(examples, example{text, values})
				}
			}
		}
	}
	return examples
}

// TestJava checks that each schema which Java loads has the same text here, and that each document
// which Java accepts can be decoded.
func TestJava(t *testing.T) {
	if *jars == "" {
		t.Skip("needs Java and Maven; run make jsonschema-java")
	}
	listed := edges(t)
	examples := append(listed, misused()...)
	java := exec.Command("java", "-cp", filepath.Join(*jars, "*"), "testdata/java/Oracle.java")
	java.Stdin = bytes.NewReader(marshal(examples))
	java.Stderr = os.Stderr
	out, err := java.Output()
	suite.NoError(t, err)
	var results []struct {
		Text  string // empty if the schema is rejected
		Error string
		Valid []bool
	}
	suite.NoError(t, json.Unmarshal(out, &results))
	loaded, flawed := 0, 0
	for i, e := range examples {
		want := results[i]
		onlyFirst := []bool{true, false}[:min(2, len(e.Documents))]
		asListed := want.Text != "" && slices.Equal(want.Valid, onlyFirst)
		if i < len(listed) && !asListed {
			t.Errorf("%s: Java returns %v", e.Schema, want)
		}
		if want.Text == "" {
			continue
		}
		s, err := parse(e.Schema)
		if err != nil || s.Text() != want.Text {
			t.Errorf("%s: Java stores %s; got another text, or %v", e.Schema, want.Text, err)
			continue
		}
		loaded++
		if s.CheckNew() != nil {
			flawed++
		}
		for j, document := range e.Documents {
			if _, err := s.Decode(nil, []byte(document)); err != nil && want.Valid[j] {
				t.Errorf("%s: Java accepts %s; got %v", e.Schema, document, err)
				break
			}
		}
	}
	t.Logf("Java loads %d of %d schemas; CheckNew rejects %d of them", loaded, len(examples), flawed)
}
