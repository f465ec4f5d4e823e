package tail

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// fixture is a source in the working directory, with a manual clock and the committed results.
type fixture struct {
	rapid.TB
	options   Options
	source    *Source
	clock     time.Time
	offsets   map[string]connect.SourceOffset
	lines     []string
	log       strings.Builder
	losses    int
	failed    map[string]error
	suspended []string
	waiting   string
}

func newFixture(t rapid.TB, pattern string) *fixture {
	return &fixture{
		TB: t, options: Options{Pattern: pattern, BatchSize: 3, MaxLineBytes: 100 << 10},
		clock: time.Now().Add(time.Second), offsets: map[string]connect.SourceOffset{},
	}
}

func (f *fixture) stop() {
	if f.source != nil {
		suite.NoError(f, f.source.Close())
		f.source = nil
	}
}

func (f *fixture) scan() {
	if f.source == nil {
		access, err := connect.NewAccess([]string{"."}, nil)
		suite.NoError(f, err)
		f.source, err = open(&connect.Task{
			Access: access, Logger: slog.New(slog.NewTextHandler(&f.log, nil)),
			Offsets:   slices.Collect(maps.Values(f.offsets)),
			Suspended: f.suspended, OnLoss: func(string, error) { f.losses++ },
			OnWaiting: func(input string) { f.waiting = input },
			OnPart: func(part string, cause error) {
				if f.failed[part] = cause; cause == nil {
					delete(f.failed, part)
				}
			},
		}, f.options, func() time.Time { return f.clock })
		suite.NoError(f, err)
		f.failed = map[string]error{}
	}
	f.clock = f.clock.Add(time.Millisecond)
	f.source.nextScan = f.clock
	suite.NoError(f, f.source.scan(context.Background()))
}

// read commits one batch, and reports whether any offset changed.
func (f *fixture) read() bool {
	batch := f.source.readBatch(context.Background())
	for _, r := range batch.Records {
		f.lines = append(f.lines, r.Value.Data.(string))
	}
	for _, o := range batch.Offsets {
		if f.offsets[fmt.Sprint(o.Partition)] = o; o.Offset == nil {
			delete(f.offsets, fmt.Sprint(o.Partition))
		}
	}
	return len(batch.Offsets) > 0
}

func (f *fixture) drain() {
	for idle := 0; idle < 2; idle++ {
		if f.scan(); f.read() {
			idle = 0
		}
	}
}

// settle reads everything, and lets the short timeouts pass.
func (f *fixture) settle() {
	f.drain()
	f.clock = f.clock.Add(settleTime + time.Second)
	f.drain()
}

// expect reads everything, and checks the lines since the last call.
func (f *fixture) expect(want ...string) {
	f.Helper()
	f.drain()
	if !slices.Equal(f.lines, want) {
		i := 0
		for i < min(len(want), len(f.lines)) && f.lines[i] == want[i] {
			i++
		}
		f.Fatalf("got %.30q, want %.30q from record %d\n%s%v",
			f.lines[i:min(i+9, len(f.lines))], want[i:min(i+9, len(want))], i, &f.log, f.failed)
	}
	f.lines = nil
}

func (f *fixture) write(path, text string, flag int) {
	suite.NoError(f, os.MkdirAll(filepath.Dir(path), 0o700))
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	suite.NoError(f, err)
	_, err = file.WriteString(text)
	suite.NoError(f, err)
	suite.NoError(f, file.Close())
	f.clock = f.clock.Add(10 * time.Millisecond)
	suite.NoError(f, os.Chtimes(path, f.clock, f.clock))
}

func (f *fixture) contents(path string) string {
	text, err := os.ReadFile(path)
	suite.NoError(f, err)
	return string(text)
}

// compress works like gzip, and calls midway at each intermediate state.
func (f *fixture) compress(path string, midway func()) {
	f.pack(path, path+".gz", midway)
	info, err := os.Stat(path)
	suite.NoError(f, err)
	suite.NoError(f, os.Chtimes(path+".gz", info.ModTime(), info.ModTime()))
	suite.NoError(f, os.Remove(path))
}

// pack writes an archive with a new time.
func (f *fixture) pack(from, to string, midway func()) {
	var packed bytes.Buffer
	if strings.HasSuffix(to, ".zip") {
		archive := zip.NewWriter(&packed)
		writer, _ := archive.CreateHeader(&zip.FileHeader{Name: "log"})
		_, _ = writer.Write([]byte(f.contents(from)))
		suite.NoError(f, archive.Close())
	} else {
		writer, _ := gzip.NewWriterLevel(&packed, gzip.HuffmanOnly)
		_, _ = writer.Write([]byte(f.contents(from)))
		suite.NoError(f, writer.Close())
	}
	f.writeSlowly(to, packed.String(), midway)
}

func (f *fixture) writeAt(path, text string, position int) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	suite.NoError(f, err)
	_, err = file.WriteAt([]byte(text), int64(position))
	suite.NoError(f, err, file.Close())
	f.write(path, "", 0)
}

func (f *fixture) link(target, path string) {
	suite.NoError(f, os.MkdirAll(filepath.Dir(path), 0o700))
	suite.NoError(f, os.RemoveAll(path), os.Symlink(target, path))
}

func (f *fixture) writeSlowly(path, text string, midway func()) {
	for _, part := range []string{"", text[:len(text)/2], text[len(text)/2:]} {
		f.write(path, part, os.O_APPEND)
		midway()
	}
}
