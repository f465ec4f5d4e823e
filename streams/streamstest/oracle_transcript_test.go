package streamstest_test

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/streams"
)

// Each topology has one transcript in testdata. A run starts with empty state. An input line holds
// the topic, key, value, timestamp and headers of a record, and is followed by its output:
//
//	run 1
//	in a X 12 h=0
//	 > a@10-20 1 12 h=0
//	in "" null 14
//
// Here a@10-20 is a windowed key, and "" is an empty key. The file keys.list has the encodings and
// partitions of keys.

var corpus = flag.String("corpus", "testdata", "directory of the transcripts")

type record = streams.Record[string, string]

// recordedRun is a sequence of inputs to a new instance of a topology.
type recordedRun []step

// step is an input record with the output that it caused in Java.
type step struct {
	position string // file:line
	topic    string
	input    record
	outputs  []string
}

func readLines(t *testing.T, path string) []string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(data)), "\n")
}

func readTranscript(t *testing.T, path string) (runs []recordedRun) {
	t.Helper()
	for i, line := range readLines(t, path) {
		first, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		last := len(runs) - 1
		switch first {
		case "":
		case "run":
			runs = append(runs, nil)
		case ">":
			s := &runs[last][len(runs[last])-1]
			s.outputs = append(s.outputs, rest)
		default:
			position := fmt.Sprintf("%s:%d", path, i+1)
			input, err := parseRecord(rest)
			if err != nil {
				t.Fatalf("%s: %v", position, err)
			}
			runs[last] = append(runs[last], step{position: position, topic: first, input: input})
		}
	}
	if len(runs) == 0 {
		t.Fatalf("%s has no runs", path)
	}
	return runs
}

func parseRecord(text string) (r record, err error) {
	fields := strings.Fields(text)
	if len(fields) < 3 {
		return r, fmt.Errorf("got %q, want a key, a value and a timestamp", text)
	}
	r.Key, r.NullKey = parseToken(fields[0])
	r.Value, r.NullValue = parseToken(fields[1])
	millis, err := strconv.ParseInt(fields[2], 10, 64)
	r.Time = time.UnixMilli(millis)
	for _, field := range fields[3:] {
		key, value, _ := strings.Cut(field, "=")
		r.Headers = append(r.Headers, streams.Header{Key: key, Value: []byte(value)})
	}
	return r, err
}

func parseToken(token string) (text string, null bool) {
	if token == "null" || token == `""` {
		return "", token == "null"
	}
	return token, false
}

func formatRecords(records []record) (lines []string) {
	for _, r := range records {
		lines = append(lines, formatRecord(r))
	}
	return lines
}

func formatRecord(r record) string {
	text := fmt.Sprintf("%s %s %d",
		formatToken(r.Key, r.NullKey), formatToken(r.Value, r.NullValue), r.Time.UnixMilli())
	for _, h := range r.Headers {
		text += " " + h.Key + "=" + string(h.Value)
	}
	return text
}

func formatToken(text string, null bool) string {
	switch {
	case null:
		return "null"
	case text == "":
		return `""`
	}
	return text
}
