package oracle

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/wire"

	"pgregory.net/rapid"
)

func loadAll(t *testing.T) []Script {
	t.Helper()
	var scripts []Script
	for _, name := range slices.Concat(Names(), SecureNames(), TieredNames()) {
		script, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		scripts = append(scripts, script)
	}
	return scripts
}

// intact reports whether the request is sent unmodified. The "reply" edit affects only decoding.
func (s *statement) intact() bool {
	return !slices.ContainsFunc(s.edits, func(e edit) bool { return e.name != "reply" })
}

// The scripts send a well-formed request for every API version that the broker advertises.
func TestScriptsCoverEveryAPIInEveryVersion(t *testing.T) {
	type request struct{ key, version int16 }
	sent := map[request]bool{}
	for _, script := range loadAll(t) {
		for _, s := range script.statements {
			for _, version := range s.versions {
				if s.intact() {
					sent[request{s.key, version}] = true
				}
			}
		}
	}
	for _, api := range wire.Table() {
		for version := api.Min; version <= api.Max; version++ {
			if !sent[request{api.Key, version}] {
				t.Errorf("no script sends %s v%d", api.Name, version)
			}
		}
	}
}

// TestTranscriptsMatchScripts finds scripts that changed after Kafka's transcript was recorded.
func TestTranscriptsMatchScripts(t *testing.T) {
	total := 0
	for _, script := range loadAll(t) {
		recorded, err := Recorded(script.Name)
		if err != nil {
			t.Error(err)
			continue
		}
		var want, got []string
		for _, s := range script.statements {
			want = append(want, s.heads()...)
		}
		for _, exchange := range exchanges(recorded) {
			got = append(got, exchange.head)
		}
		total += len(got)
		if !slices.Equal(want, got) {
			t.Errorf("%s: record the transcript again, its requests are not the script's", script.Name)
		}
		for _, line := range strings.Split(recorded, "\n") {
			if strings.HasPrefix(line, "  !") {
				t.Errorf("%s: %s", script.Name, line)
			}
		}
	}
	if total < 700 {
		t.Errorf("%d exchanges, 700 were promised", total)
	}
}

func TestParseErrorsAreExplained(t *testing.T) {
	for _, c := range []struct{ source, want string }{
		{"sned Metadata v1 {}", "unknown statement \"sned\""},
		{"send Metadate v1 {}", "unknown API \"Metadate\""},
		{"send Metadata 1 {}", "invalid version \"1\""},
		{"send Metadata v3-1 {}", "invalid version"},
		{"send Metadata v1 {Topics [}", "expected \":\""},
		{"send Metadata v1 {Topics: [1 2]}", "expected , or ]"},
		{"send Metadata v1 {Topics: 99999999999999999999}", "invalid number"},
		{"let x", "let requires name = Path"},
		{"define x", "define requires name = VALUE"},
		{"pause soon", "invalid syntax"},
		{"until x send Metadata v1", "until requires a condition"},
	} {
		_, err := Parse("bad", "# first line\n"+c.source)
		if err == nil || !strings.Contains(err.Error(), c.want) ||
			!strings.HasPrefix(err.Error(), "bad.txt:2: ") {
			t.Errorf("%s\n got %v\nwant %s", c.source, err, c.want)
		}
	}
}

// TestRequestErrorsAreExplained runs scripts that parse, but whose requests cannot be sent.
func TestRequestErrorsAreExplained(t *testing.T) {
	for _, c := range []struct{ source, want string }{
		{"send Metadata v1 {Topic: []}", "has no field Topic"},
		{"send Metadata v1 {Topics: 5}", "cannot use"},
		{"send Metadata v1 {AllowAutoTopicCreation: true}",
			"version 1: field AllowAutoTopicCreation is not sent"},
		{"send Metadata v4 {Topics: [{Topic: $x}]}", "undefined variable $x"},
		{"send Produce v9 {Acks: 40000}", "as int16"},
		{"send Fetch v4 | shuffle 3", "shuffle: unknown edit"},
		{"send Fetch v4 | cut 100", "cannot cut 100 bytes"},
		{"send Fetch v4 | set 90 hex(\"00\")", "at that position do not fit"},
		{"raw frames(3)", "unknown function frames"},
		{"raw hex(\"0\")", "odd length"},
		{"receive", "receive requires an earlier post"},
		{"define x = $x", "undefined variable $x"},
		{"define x = 1\ndefine x = [$x]", "$x is already defined"},
		{"send JoinGroup v0 {Protocols: [{Metadata: subscription({Topic: []})}]}", "has no field Topic"},
		{"send JoinGroup v0 {Protocols: [{Metadata: assignment(5)}]}", "expected one {Field"},
	} {
		script, err := Parse("bad", c.source)
		if err != nil {
			t.Errorf("%s: %v", c.source, err)
			continue
		}
		if _, err := Run(script, &fakeBroker{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\n got %v\nwant %s", c.source, err, c.want)
		}
	}
}

func TestParserNeverPanics(t *testing.T) {
	pieces := []string{"{", "}", "[", "]", "(", ")", ":", ",", "$", "x", "Topics", "\"a\"", "\"", "`",
		"-", "1", "+", "batch", "=", "@", "hex", "null", "|", " ", "\\", "0x", "send ", "v1", "é"}
	rapid.Check(t, func(t *rapid.T) {
		source := strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 30).Draw(t, "pieces"), "")
		script, err := Parse("random", "send Produce v9 "+source)
		if err == nil {
			_, _ = Run(script, &fakeBroker{}) // errors are fine, panics are not
		}
	})
}

// heads returns the lines with which the statement starts its exchanges in a transcript. It returns
// nil for statements that start no exchange, such as comments.
func (s *statement) heads() []string {
	switch s.verb {
	case send, post:
		var lines []string
		for _, version := range s.versions {
			lines = append(lines, s.head(version))
		}
		return lines
	case receive, raw, topic, define, login, grant, revoke:
		return []string{s.head(0)}
	}
	return nil
}
