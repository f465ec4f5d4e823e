package avro

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/schema"
)

var (
	jars   = flag.String("jars", "", "the directory of Apache Avro's jars, for TestJava")
	cases  = flag.Int("cases", 20000, "the number of generated cases in TestJava")
	files  = flag.String("files", "", "a pattern of schema files to add to TestJava")
	record = flag.Bool("record", false, "make TestJava rewrite "+recording)
)

const (
	recording     = "testdata/java/recorded.jsonl"
	recordedCases = 100
)

// result is Java's output for an example. The text of a rejected schema is empty.
type result struct {
	A, B             string `json:",omitempty"`
	AReadsB, BReadsA string `json:",omitempty"`
	Document         string `json:",omitempty"` // the payload in Avro's JSON encoding
}

type comparison struct {
	example
	Java result
}

func (e example) parse(text string) (*Schema, error) {
	source := schema.Source{Text: text}
	for i, text := range e.Imports {
		source.Imports = append(source.Imports, schema.Import{Name: fmt.Sprint(i), Text: text})
	}
	return Parse(source)
}

func TestRecordedJava(t *testing.T) {
	compareAll(t, decodeLines[comparison](t, readFile(t, recording)))
}

func TestJava(t *testing.T) {
	if *jars == "" {
		t.Skip("needs Java and Maven; run make avro-java")
	}
	var examples []example
	for line := range strings.Lines(string(readFile(t, "testdata/edges.txt"))) {
		examples = append(examples, example{A: strings.TrimSpace(line)})
	}
	recorded := len(examples) + min(recordedCases, *cases)
	for seed := range *cases {
		examples = append(examples, newGenerator(seed).example())
	}
	paths, _ := filepath.Glob(*files)
	for i, path := range paths {
		e := example{A: string(readFile(t, path)), B: string(readFile(t, paths[max(i-1, 0)]))}
		if s, err := e.parse(e.A); err == nil {
			e.Payload, _ = newGenerator(i).payload(nil, s.root, 0)
		}
		examples = append(examples, e)
	}
	java := exec.Command("java", "-cp", filepath.Join(*jars, "*"), "testdata/java/Oracle.java")
	var stderr bytes.Buffer
	java.Stdin, java.Stderr = bytes.NewReader(encodeLines(t, examples)), &stderr
	out, err := java.Output()
	results := decodeLines[result](t, out)
	if err != nil || len(results) != len(examples) {
		t.Fatalf("%d results for %d examples: %v\n%s", len(results), len(examples), err, &stderr)
	}
	all := make([]comparison, len(examples))
	for i := range all {
		all[i] = comparison{examples[i], results[i]}
	}
	compareAll(t, all)
	if *record {
		if err := os.WriteFile(recording, encodeLines(t, all[:recorded]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func compareAll(t *testing.T, all []comparison) {
	counts := map[string]int{}
	for _, c := range all {
		if err := c.compare(counts); err != nil {
			t.Errorf("%v\nimports: %s\nA: %s\nB: %s", err, c.Imports, c.A, c.B)
			if counts["differences"]++; counts["differences"] == 10 {
				break
			}
		}
	}
	t.Log(counts)
}

func (c comparison) compare(counts map[string]int) error {
	var parsed [2]*Schema
	for i, version := range [][2]string{{c.A, c.Java.A}, {c.B, c.Java.B}} {
		text, want := version[0], version[1]
		s, err := c.parse(text)
		switch {
		case text == "":
		case err != nil && want == "":
			counts["rejected"]++
		case err != nil:
			return fmt.Errorf("%w, but Java prints %s", err, want)
		case s.Text() != want:
			return fmt.Errorf("got\n%s\nbut Java prints\n%s", s.Text(), want)
		default:
			parsed[i] = s
			counts["printed"]++
		}
	}
	for i, want := range []string{c.Java.AReadsB, c.Java.BReadsA} {
		if counts[want]++; want == "" || want == "EXCEPTION" {
			continue
		}
		if got := parsed[i].CanRead(parsed[1-i]); (got == nil) != (want == "COMPATIBLE") {
			return fmt.Errorf("reader %c: got %v, but Java reports %s", 'A'+i, got, want)
		}
	}
	delete(counts, "")
	if c.Java.Document == "" || parsed[0].Raw() {
		return nil
	}
	// Java reorders maps, so compare the JSON forms.
	payload, err := parsed[0].Encode(nil, []byte(c.Java.Document))
	if err != nil && strings.Contains(err.Error(), "expected a decimal, found a string") {
		return nil
	}
	got, want := sortedJSON(parsed[0], payload), sortedJSON(parsed[0], c.Payload)
	if counts["payloads"]++; err != nil || got != want {
		return fmt.Errorf("Java's %s gives %s, %v; want %s", c.Java.Document, got, err, want)
	}
	return nil
}

func sortedJSON(s *Schema, payload []byte) string {
	text, err := s.Decode(nil, payload)
	if err != nil {
		return fmt.Sprintf("%x: %v", payload, err)
	}
	v, _ := parseJSON(string(text), schema.NestingMax, true)
	return literal(sorted(v))
}

// literal prints v without rounding numbers. Java's JSON encoder drops the sign of zero.
func literal(v Value) string {
	var parts []string
	for _, item := range v.Items {
		parts = append(parts, literal(item))
	}
	for _, m := range v.Members {
		parts = append(parts, m.Name+":"+literal(m.Value))
	}
	if v.Text == "-0" {
		v.Text = "0"
	}
	return fmt.Sprintf("%d%q%s", v.Shape, v.Text, parts)
}

func readFile(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func encodeLines[T any](t *testing.T, values []T) (lines []byte) {
	for _, v := range values {
		line, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(append(lines, line...), '\n')
	}
	return lines
}

func decodeLines[T any](t *testing.T, lines []byte) []T {
	all := slices.Collect(bytes.Lines(lines))
	values := make([]T, len(all))
	for i, line := range all {
		if err := json.Unmarshal(line, &values[i]); err != nil {
			t.Fatal(err)
		}
	}
	return values
}
