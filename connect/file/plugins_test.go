package file_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/file"
)

func openSource(t *testing.T, settings string) (connect.Source, error) {
	values := map[string]string{"file": "*.log", "topic": "logs"}
	for setting := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(setting, "=")
		values[name] = value
	}
	task, err := file.Source().NewTask("test", values)
	if err != nil {
		return nil, err
	}
	if task.Access, err = connect.NewAccess([]string{"."}, nil); err != nil {
		t.Fatal(err)
	}
	return file.Source().OpenSource(t.Context(), task)
}

func TestSourceRecords(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.log", []byte("\n0123456789abcdef\x80\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	source, err := openSource(t,
		"file.path.in=key,header file.encoding=Windows-1252 max.line.bytes=16")
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	batch, err := source.Poll(t.Context())
	got := ""
	for i, r := range batch.Records {
		got += fmt.Sprintf("\n%s: %s %q %s", batch.Position(i), r.Key.Data, r.Value.Data, r.Headers)
	}
	if want := `
a.log line 1: a.log "" [{file.path a.log}]
a.log line 2: a.log "0123456789abcdef" [{file.path a.log} {file.continued true}]
a.log line 2: a.log "€" [{file.path a.log}]`; got != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestSourceErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for setting, want := range map[string]string{
		"file=.": "is a directory", "file=../*": "--allow-dir", "file=../a": "--allow-dir",
		"file=a[": "invalid pattern", "file=~/a": "not expanded", "batch.size=0": "from 1 to",
		"topic=a,b": "single topic", "file=": "is empty", "file=/dev/stdin": "connect run",
		"multiline.start.pattern=(?!a)": "RE2", "multiline.timeout.ms=0": "positive",
		"multiline.start.pattern=a multiline.continuation.pattern=b": "either",
	} {
		if _, err := openSource(t, setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", setting, err, want)
		}
	}
}

// TestStackTraces uses the patterns of the manual.
func TestStackTraces(t *testing.T) {
	const (
		java = "java.lang.IllegalStateException: order 7\n\tat T.main(T.java:1)\n" +
			"\tSuppressed: java.lang.Error: close\n\t\t... 8 more\n" +
			"Caused by: java.lang.NumberFormatException: For input string: \"x\"\n\t... 8 more"
		python = "2026-01-31 03:30:46,993 failed\nTraceback (most recent call last):\n" +
			"  File \"t.py\", line 4, in <module>\nKeyError: 'id'\n\n" +
			"The above exception was the direct cause of the following exception:\n\n" +
			"Traceback (most recent call last):\n  File \"t.py\", line 5, in <module>\nValueError: order 7"
		golang = "panic: assignment to entry in nil map\n\ngoroutine 18 [running]:\nmain.main.func1()\n" +
			"\t./t.go:2 +0x25\ncreated by main.main in goroutine 1\n\t./t.go:2 +0x1a"
	)
	for settings, want := range map[string][]string{
		`continuation.pattern=^([[:space:]]|Caused\sby:)`: {"started", java, java, "stopped"},
		`start.pattern=^[0-9]{4}-`:                        {"banner", python, python},
		`start.pattern=^([0-9]{4}/|panic:|fatal\serror:)`: {"2026/01/31 started", golang},
		`start.pattern=^a multiline.max.bytes=16`:         {"a\n0123456789", "0123456789\nb", "a"},
	} {
		t.Chdir(t.TempDir())
		text := strings.ReplaceAll(strings.Join(want, "\n")+"\n", "\n", "\r\n")
		if err := os.WriteFile("a.log", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		source, err := openSource(t, "multiline.timeout.ms=1 multiline."+settings)
		var got []string
		for err == nil && len(strings.Join(got, "\n")) < len(strings.Join(want, "\n")) {
			var batch connect.Batch
			batch, err = source.Poll(t.Context())
			for _, r := range batch.Records {
				got = append(got, r.Value.Data.(string))
			}
		}
		if err != nil || source.Close() != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", settings, got, err)
		}
	}
}
