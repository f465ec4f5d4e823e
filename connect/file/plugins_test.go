package file_test

import (
	"fmt"
	"os"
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
		"topic=a,b": "single topic",
	} {
		if _, err := openSource(t, setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", setting, err, want)
		}
	}
}
