package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

const sampleDir = "testdata/kafka/sample-0"

// copySample copies the sample directory, with one file changed.
func copySample(t *testing.T, file string, change func(bytes []byte) []byte) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "sample-0")
	if err := os.CopyFS(dir, os.DirFS(sampleDir)); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, file)
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, change(data), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Each case corrupts one file and expects dump-log to report it.
func TestDumpFindsCorruption(t *testing.T) {
	flip := func(at int) func([]byte) []byte {
		return func(data []byte) []byte {
			data[at] ^= 0x40
			return data
		}
	}
	const log, zero = "00000000000000000000.log", "00000000000000000000"
	for _, c := range []struct {
		name, file string
		change     func([]byte) []byte
		want       string
	}{
		{"a bit of a record", log, flip(100), "at byte 0: the batch at offset 0: corrupt"},
		{"a bit of a compressed record", log, flip(360), "at byte 286: the batch at offset 6"},
		{"a length", log, flip(143 + 8), "at byte 143: incomplete batch"},
		{"a torn end", log, func(d []byte) []byte { return d[:len(d)-5] },
			"at byte 938: incomplete batch 73 B before the end of the file: a torn write"},
		{"an index out of order", zero + ".index", flip(16 + 3), "does not follow"},
		{"an index past the end", zero + ".index", flip(60), "points at byte 1073742762, past the end"},
		{"an index that points elsewhere", zero + ".index", func(d []byte) []byte {
			d[8+7] = 1
			return d
		}, "offset 8 points at byte"},
		{"half an index entry", zero + ".index", func(d []byte) []byte { return d[:61] },
			"incomplete last entry: 5 of 8 bytes"},
		{"a time index out of order", zero + ".timeindex", flip(13), "does not follow"},
		{"a snapshot", "00000000000000000019.snapshot", flip(20), "checksum mismatch"},
		{"a snapshot's count", "00000000000000000019.snapshot", flip(9), "producer count"},
		{"an epoch", "leader-epoch-checkpoint", func([]byte) []byte { return []byte("0\n2\n1 5\n0 9\n") },
			"epoch 0 at offset 9 does not follow"},
		{"a count of epochs", "leader-epoch-checkpoint",
			func([]byte) []byte { return []byte("0\n2\n1 5\n") },
			`declares "2" entries, found 1`},
	} {
		dir := copySample(t, c.file, c.change)
		_, stderr, status := runCommand(false, "", "dump-log", "--verify", dir)
		if status != cli.ExitFailed || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: exit status %d, got\n%s\nwant %s", c.name, status, stderr, c.want)
		}
	}
}

func TestDumpFindsOutOfOrderOffsets(t *testing.T) {
	dir := copySample(t, "00000000000000000000.log", func(data []byte) []byte {
		data[286+7] = 2 // the base offset of the third batch was 6
		return data
	})
	_, stderr, status := runCommand(false, "", "dump-log", "--verify", dir)
	want := "at byte 286: base offset 2 is out of order: expected at least 6"
	if status != cli.ExitFailed || !strings.Contains(stderr, want) {
		t.Errorf("exit status %d, got\n%s\nwant %s", status, stderr, want)
	}
}

func TestDumpFindsMissingRecords(t *testing.T) {
	for size, want := range map[int]string{
		0:   "sample-0: the log ends at offset 0, but had records up to offset 19",
		286: "sample-0: the log ends at offset 6",
		-1:  "",
	} {
		dir := copySample(t, "00000000000000000000.log", func(data []byte) []byte {
			if size < 0 {
				return data
			}
			return data[:size]
		})
		checkpoint := filepath.Join(dir, "..", "recovery-point-offset-checkpoint")
		if err := os.WriteFile(checkpoint, []byte("0\n1\nsample 0 19\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		_, stderr, status := runCommand(false, "", "dump-log", "--verify", dir)
		if (status == cli.ExitOK) != (want == "") || !strings.Contains(stderr, want) {
			t.Errorf("size %d: exit status %d, got\n%s\nwant %s", size, status, stderr, want)
		}
	}
}

// Trailing zeros are preallocated space, not corruption.
func TestDumpPreallocatedSpace(t *testing.T) {
	dir := t.TempDir()
	for _, file := range []string{".log", ".index", ".timeindex"} {
		data, err := os.ReadFile(filepath.Join(sampleDir, "00000000000000000000"+file))
		if err != nil {
			t.Fatal(err)
		}
		data = append(data, make([]byte, 2400)...)
		if err := os.WriteFile(filepath.Join(dir, "00000000000000000000"+file), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	stdout, stderr, status := runCommand(false, "", "dump-log", "--verify", dir)
	if status != cli.ExitOK || !strings.Contains(stdout, "2.3 KiB of preallocated space at the "+
		"end") {
		t.Errorf("exit status %d\n%s%s", status, stdout, stderr)
	}
}

// dump-log must handle arbitrary file contents.
func TestDumpNeverPanics(t *testing.T) {
	suite.LongOnly(t)
	dir := t.TempDir()
	names := []string{"00000000000000000000.log", "00000000000000000000.index",
		"00000000000000000000.timeindex", "00000000000000000000.txnindex",
		"00000000000000000019.snapshot", "leader-epoch-checkpoint"}
	var originals [][]byte
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(sampleDir, name))
		if err != nil {
			t.Fatal(err)
		}
		originals = append(originals, data)
	}
	rapid.Check(t, func(t *rapid.T) {
		i := rapid.IntRange(0, len(names)-1).Draw(t, "file")
		data := bytes.Clone(originals[i])
		for range rapid.IntRange(1, 5).Draw(t, "changes") {
			at := rapid.IntRange(0, len(data)-1).Draw(t, "at")
			data[at] = rapid.Byte().Draw(t, "byte")
		}
		data = data[:rapid.IntRange(0, len(data)).Draw(t, "size")]
		path := filepath.Join(dir, names[i])
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
		_, stderr, status := runCommand(false, "", "dump-log", "--records", path)
		if status != cli.ExitOK && stderr == "" {
			t.Fatalf("exit status %d without an error message", status)
		}
	})
}

// When given a whole log directory, dump-log hints that records are in partition directories. It
// prints the hint only on a terminal.
func TestDumpLogDirectoryHint(t *testing.T) {
	node := t.TempDir()
	for _, partition := range []string{"__consumer_offsets-3", "sample-0"} {
		from := os.DirFS(filepath.Join("testdata/kafka", partition))
		if err := os.CopyFS(filepath.Join(node, partition), from); err != nil {
			t.Fatal(err)
		}
	}
	checkpoint, err := os.ReadFile("testdata/kafka/replication-offset-checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(node, "replication-offset-checkpoint")
	if err := os.WriteFile(path, checkpoint, 0o644); err != nil {
		t.Fatal(err)
	}
	partition := filepath.Join(node, "sample-0")
	hint := "hint: records are stored in partition directories, such as " + partition + "\n"
	for _, c := range []struct {
		dir      string
		terminal bool
		want     string
	}{{node, true, hint}, {node, false, ""}, {partition, true, ""}} {
		var out, errors bytes.Buffer
		status := run(t.Context(), []string{"dump-log", c.dir},
			&cli.Console{Out: &out, Err: &errors, ErrTerminal: c.terminal, Now: time.Now})
		if status != cli.ExitOK || out.Len() == 0 {
			t.Errorf("%s: status %d, %d bytes of output", c.dir, status, out.Len())
		}
		if errors.String() != c.want {
			t.Errorf("%s, terminal %v: %q, want %q", c.dir, c.terminal, &errors, c.want)
		}
	}
}
