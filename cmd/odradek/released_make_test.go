package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"odradek/jepsen/process"
)

var releasedProgram = flag.String("released", "", "regenerate testdata/released with this "+
	"`PROGRAM`")

var releasedVersion = flag.String("release", "", "the `VERSION` of the -released program")

// TestMakeReleasedDirectories generates testdata/released with the binary of a release:
//
//	git worktree add /tmp/released ed381a3 # release 0.1
//	(cd /tmp/released && go build -o odradek ./cmd/odradek)
//	go test ./cmd/odradek -run MakeReleased -release 0.1 -released /tmp/released/odradek
//
// It saves two data directories. The first is saved after a clean shutdown. For the second, it
// restarts the broker on the same data, writes more records and simulates a power loss, so that
// those records exist only in the journal.
func TestMakeReleasedDirectories(t *testing.T) {
	if *releasedProgram == "" || *releasedVersion == "" {
		t.Skip("generating testdata/released requires -release VERSION and -released PROGRAM")
	}
	dir := filepath.Join(t.TempDir(), "data")
	b, process := startReleased(t, dir)
	b.mustRunLines(t, releasedScript)
	for i := range releasedStates[0].batches {
		sendIdempotent(t, b.address, i)
	}
	b.compactKeyed(t)
	b.interrupt(t, process)
	b, process = startReleased(t, dir)
	saveFixture(t, b, releasedStates[0].name, func() { b.interrupt(t, process) })
	flushed := logSizes(t, dir)

	b, process = startReleased(t, dir)
	b.mustRunLines(t, releasedLateScript)
	for i := releasedStates[0].batches; i < releasedStates[1].batches; i++ {
		sendIdempotent(t, b.address, i)
	}
	saveFixture(t, b, releasedStates[1].name, func() {
		if err := process.Signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		<-b.status
		for name := range logSizes(t, dir) {
			if err := os.Truncate(name, flushed[name]); err != nil {
				t.Fatal(err)
			}
		}
	})
	b, process = startReleased(t, dir)
	path := filepath.Join(releasedDir, *releasedVersion, releasedStates[1].name)
	want, err := os.ReadFile(path + ".txt")
	if got := snapshotOf(t, b.address); err != nil || got != string(want) {
		t.Errorf("the released binary does not fully recover the second directory: %v\n%s", err, got)
	}
	if err := process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-b.status
}

// releasedScript fills the first directory, and releasedLateScript the second. They disable
// time-based retention so that the data never expires.
const releasedScript = `
odradek topics create plain --partitions 3 --config retention.ms=-1
odradek topics create cut --config retention.ms=-1 --config segment.bytes=1048576
odradek topics create keyed --config cleanup.policy=compact --config segment.ms=100
odradek configs alter topic keyed min.cleanable.dirty.ratio=0.01
odradek topics create idempotent --config retention.ms=-1
odradek configs alter topic idempotent message.timestamp.after.max.ms=9000000000000000000
odradek topics create gone --partitions 2
odradek configs alter broker 1 log.retention.ms=-1
printf 'a:1\nb:2\nc:3\nd:NULL\nNULL:5\n' | odradek produce plain -k : --null NULL
printf 'a:gzip\nb:gzip\nc:gzip\n' | odradek produce plain -k : --codec gzip -H codec=gzip
printf 'a:snappy\nb:snappy\nc:snappy\n' | odradek produce plain -k : --codec snappy
printf 'a:lz4\nb:lz4\nc:lz4\n' | odradek produce plain -k : --codec lz4 -H codec=lz4 -H x=y
printf 'a:zstd\nb:zstd\nc:zstd\n' | odradek produce plain -k : --codec zstd
printf '1\n2\n3\n4\n5\n6\n7\n8\n9\n' | odradek produce cut
printf '1\n2\n3\n' | odradek produce gone
odradek delete-records cut --before 4
odradek consume plain --group readers --max 7
odradek consume cut --group others
odradek topics delete gone
`

const releasedLateScript = `
odradek topics create late --partitions 2 --config retention.ms=-1
odradek topics create gone
printf '1\n2\n3\n' | odradek produce gone
printf 'late 1\nlate 2\n' | odradek produce late -p 1
printf 'a:late\nb:late\nc:late\n' | odradek produce plain -k : --codec zstd
printf '10\n11\n12\n' | odradek produce cut
odradek delete-records cut --before 6
odradek consume plain --group readers --max 3
odradek consume late --group late-readers
odradek configs alter topic cut max.message.bytes=2000000
odradek topics delete gone
`

// compactKeyed writes to the topic "keyed" until compaction has removed a record, then disables
// further compaction. A compaction that has already started may continue until the broker stops.
func (b *testBroker) compactKeyed(t *testing.T) {
	for written := 0; written == strings.Count(b.mustRun(t, "", "consume", "keyed"),
		"\n"); written += 3 {
		b.mustRun(t, fmt.Sprintf("a:%d\nb:%d\nc:%d\n", written, written, written), "produce", "keyed",
			"-k", ":")
	}
	b.mustRun(t, "", "configs", "alter", "topic", "keyed", "min.compaction.lag.ms=9000000000000000000")
}

// mustRunLines runs one command per line. All must succeed.
func (b *testBroker) mustRunLines(t *testing.T, text string) {
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		if out := b.runLine(t, line); strings.Contains(out, "exit status") {
			t.Fatalf("%s: %s", line, out)
		}
	}
}

// startReleased starts a broker with the released binary.
func startReleased(t *testing.T, dir string) (*testBroker, *os.Process) {
	b := &testBroker{dir: dir, log: newWatchedBuffer(), status: make(chan int, 1)}
	c := exec.Command(*releasedProgram, "serve", "--listeners", "PLAINTEXT://127.0.0.1:0",
		"--log.dirs", dir, "--shards", "2")
	c.Stdout, c.Stderr = b.log, b.log
	child, err := process.Start(c, process.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(child.Kill) // normally it has already exited
	go func() { b.status <- child.State().ExitCode() }()
	b.address = b.awaitLog(t, `listens on PLAINTEXT://(\S+)`)
	return b, c.Process
}

func (b *testBroker) interrupt(t *testing.T, process *os.Process) {
	if err := process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if status := <-b.status; status != 0 {
		t.Fatalf("the broker exited with status %d: %s", status, b.log)
	}
}

// saveFixture records a broker's state, calls end to stop the broker, and archives the broker's
// directory.
func saveFixture(t *testing.T, b *testBroker, name string, end func()) {
	text := snapshotOf(t, b.address)
	end()
	path := filepath.Join(releasedDir, *releasedVersion, name)
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755),
		os.WriteFile(path+".txt", []byte(text), 0o644), pack(b.dir, path+".tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
}

// logSizes returns the segment sizes of all partitions except the metadata log.
func logSizes(t *testing.T, dir string) map[string]int64 {
	names, err := filepath.Glob(filepath.Join(dir, "*-*", "*.log"))
	sizes := map[string]int64{}
	for _, name := range names {
		stat, statErr := os.Stat(name)
		if err = errors.Join(err, statErr); err == nil && !strings.Contains(name, "__cluster") {
			sizes[name] = stat.Size()
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return sizes
}

// originalSize is the key of the tar (PAX) header record that holds a file's size before pack
// trimmed its trailing zeros.
const originalSize = "ODRADEK.size"

// pack writes the files of a directory to an archive.
func pack(dir, archive string) error {
	var packed bytes.Buffer
	zipped, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	files := tar.NewWriter(zipped)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		contents, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		part := bytes.TrimRight(contents, "\x00")
		err = files.WriteHeader(&tar.Header{Name: filepath.ToSlash(name), Mode: 0o600,
			Size: int64(len(part)), PAXRecords: map[string]string{originalSize: fmt.Sprint(len(contents))}})
		if err == nil {
			_, err = files.Write(part)
		}
		return err
	})
	if err = errors.Join(err, files.Close(), zipped.Close()); err != nil {
		return err
	}
	return os.WriteFile(archive, packed.Bytes(), 0o644)
}

// unpack restores a directory from an archive.
func unpack(archive, dir string) error {
	packed, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer packed.Close()
	zipped, err := gzip.NewReader(packed)
	if err != nil {
		return err
	}
	for files := tar.NewReader(zipped); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		var size int64
		if _, err := fmt.Sscan(header.PAXRecords[originalSize], &size); err != nil {
			return fmt.Errorf("%s: %w", header.Name, err)
		}
		contents, err := io.ReadAll(files)
		if err != nil {
			return err
		}
		path := filepath.Join(dir, filepath.FromSlash(header.Name))
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o755),
			os.WriteFile(path, contents, 0o600), os.Truncate(path, size))
		if err != nil {
			return err
		}
	}
}
