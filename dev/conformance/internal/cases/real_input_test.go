package cases

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// textSource creates a directory of files in which the usable lines begin with "take".
func textSource(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	long := strings.Repeat(" and so on", 10)
	text := "take 1" + long + "\nshort\n\nleave, a carriage return" + long + "\r\n" +
		"leave, not UTF-8 \xff" + long + "\ntake 2, é" + long + "\n" +
		"leave, too long" + strings.Repeat(long, 1000) + "\nleave, no newline" + long
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	if _, err := writer.Write([]byte("take 3, packed" + long + "\n")); err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string]string{"a.txt": text, "b.gz": packed.String(),
		"c.bin": "leave, data\x00" + long + "\n", "d.gz": "not packed, whatever the name says"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestInputHasOnlyPortableLines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "real")
	file, err := createInput(t.Context(), path, []string{"/nowhere", textSource(t)}, 1000)
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if int64(len(data)) != file.bytes || file.sum != sha256.Sum256(data) ||
		int64(bytes.Count(data, []byte("\n"))) != file.lines {
		t.Errorf("the file has %d bytes, but is described as %+v", len(data), file)
	}
	if file.bytes < 1000 || file.bytes > 1200 || file.files != 2 || file.repeats < 3 {
		t.Errorf("%+v", file)
	}
	for i, line := range strings.Split(strings.TrimSuffix(string(data), "\n"), "\n") {
		if want := fmt.Sprintf("take %d", i%3+1); !strings.HasPrefix(line, want) {
			t.Errorf("line %d is %q, want %s", i, line, want)
		}
	}
}

func TestInputNeedsText(t *testing.T) {
	path := filepath.Join(t.TempDir(), "real")
	if _, err := createInput(t.Context(), path, []string{t.TempDir()}, 10); err == nil {
		t.Error("createInput succeeded without any text")
	}
}

func TestByteCounts(t *testing.T) {
	for text, want := range map[string]int64{
		"1": 1, "64MiB": 64 << 20, "1GiB": 1 << 30, "3KiB": 3072, "1024GiB": 1 << 40,
		"": -1, "0": -1, "-1": -1, "1MB": -1, "1025GiB": -1, "MiB": -1, "1.5GiB": -1,
	} {
		var b ByteCount
		if err := b.Set(text); (err != nil) != (want < 0) || err == nil && int64(b) != want {
			t.Errorf("%q: %d, %v", text, b, err)
		}
	}
	for bytes, want := range map[ByteCount]string{1 << 30: "1GiB", 1000: "1000", 3072: "3KiB"} {
		if got := bytes.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// fakeClient returns a fixed output and error.
type fakeClient struct {
	id     string
	output string
	err    error
}

func (c *fakeClient) Name() string { return c.id }

func (c *fakeClient) Codecs() []string { return clients.AllCodecs }

func (c *fakeClient) Produce(context.Context, string, string, string) error {
	return c.err
}

func (c *fakeClient) Consume(_ context.Context, _ string, to io.Writer) error {
	_, err := io.WriteString(to, c.output)
	return errors.Join(err, c.err)
}

func inputOf(text string) *inputFile {
	return &inputFile{bytes: int64(len(text)), lines: int64(strings.Count(text, "\n")),
		sum: sha256.Sum256([]byte(text))}
}

// TestReadsAreCompared checks that lost, duplicated, modified and reordered lines are detected.
func TestReadsAreCompared(t *testing.T) {
	r := &transferRunner{file: inputOf("a\nb\n")}
	for _, c := range []struct {
		reads string
		err   error
		want  string
	}{
		{"a\nb\n", nil, ""},
		{"a\n", nil, "1 lines of 2 bytes"},
		{"a\nb\nb\n", nil, "3 lines of 6 bytes"},
		{"b\na\n", nil, "different content"},
		{"ab\n\n", nil, "different content"},
		{"a\nb\n", errors.New("it broke off"), "it broke off"},
	} {
		read := r.read(t.Context(), &fakeClient{"x", c.reads, c.err}, "topic")
		if (read.err == nil) != (c.want == "") ||
			read.err != nil && !strings.Contains(read.err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.reads, read.err, c.want)
		}
	}
}

// TestTransfers checks that every writer uses every codec, that all other clients read its output,
// and that the broker is killed only while an idempotent writer runs.
func TestTransfers(t *testing.T) {
	s := &suite.Suite{Only: regexp.MustCompile(""), Broker: &server.Broker{}}
	s.Clients = []clients.Client{s.CLI(), s.Franz(), &clients.Kcat{}, &clients.Python{}}
	s.Java = &tools.Java{}
	plain, killed := selectTransfers(s)
	if len(plain) != 4*len(clients.AllCodecs) || len(killed) != 2 {
		t.Errorf("%d transfers, %d with kills", len(plain), len(killed))
	}
	for _, transfer := range append(plain, killed...) {
		for _, reader := range transfer.readers {
			if len(transfer.readers) != 3 || reader == transfer.writer {
				t.Errorf("%s is read by %s, of %d", transfer.name(), reader.Name(), len(transfer.readers))
			}
		}
	}
	s.Broker = nil
	s.Only = regexp.MustCompile("java/zstd")
	if plain, killed = selectTransfers(s); len(plain) != 1 || len(killed) != 0 {
		t.Errorf("%d transfers, %d with kills of an external broker", len(plain), len(killed))
	}
}

func TestReportListsFailures(t *testing.T) {
	var out, errs bytes.Buffer
	file := inputOf("a\n")
	writer, reader := &fakeClient{id: "w"}, &fakeClient{id: "r"}
	good := &transfer{writer: writer, codec: "none", readers: []clients.Client{reader},
		writeTime: time.Second, reads: []transferRead{{"r", time.Second, nil}}}
	bad := &transfer{writer: writer, codec: "zstd", readers: []clients.Client{reader},
		reads: []transferRead{{"r", time.Second, errors.New("lost")}}}
	r := newTransferReporter(&out, &errs, true, 2)
	r.done(file, good)
	r.done(file, bad)
	if failed := r.summarize(file, []*transfer{good, bad}); failed != 1 {
		t.Errorf("%d failed", failed)
	}
	if !strings.Contains(errs.String(), "FAIL  real-input/w/zstd: read with r: lost") ||
		strings.Count(errs.String(), " NO\n") != 1 {
		t.Errorf("stderr: %s", errs.String())
	}
	var lines []transferLine
	for decoder := json.NewDecoder(&out); decoder.More(); {
		var line transferLine
		if err := decoder.Decode(&line); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
	}
	if len(lines) != 2 || !lines[0].Passed || !lines[0].Reads[0].Same || lines[1].Passed ||
		lines[1].Reads[0].Same || lines[1].Error != "read with r: lost" {
		t.Errorf("as JSON: %+v", lines)
	}
}
