package cases

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/dev/conformance/internal/tools"
)

const (
	// lineBytesMin is the minimum line length, including the newline. Shorter lines, which are common
	// in source code, are skipped, because real records are rarely that short.
	lineBytesMin = 60
	// lineBytesMax excludes lines that are data rather than text.
	lineBytesMax = 100_000
	// sourceBytesMax limits the size of a source file. Larger files are skipped.
	sourceBytesMax = 16 << 20
)

// ByteCount is a flag value for a size such as 64MiB.
type ByteCount int64

// String implements flag.Value.
func (b *ByteCount) String() string {
	units := []string{"", "KiB", "MiB", "GiB"}
	n, at := int64(*b), 0
	for n > 0 && n%1024 == 0 && at < len(units)-1 {
		n, at = n/1024, at+1
	}
	return strconv.FormatInt(n, 10) + units[at]
}

// Set implements flag.Value.
func (b *ByteCount) Set(text string) error {
	scale := int64(1)
	for unit, bytes := range map[string]int64{"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30} {
		if number, ok := strings.CutSuffix(text, unit); ok {
			text, scale = number, bytes
		}
	}
	n, err := strconv.ParseInt(text, 10, 40)
	if err != nil || n <= 0 || n > 1<<40/scale {
		return errors.New("expected a size such as 64MiB or 1GiB, at most 1024GiB")
	}
	*b = ByteCount(n * scale)
	return nil
}

// textSources returns directories of human-written text: Go's source tree, which is present because
// this command was built, and paths that most Linux systems have.
func textSources(ctx context.Context) ([]string, error) {
	root, err := tools.Output(ctx, nil, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	sources := []string{strings.TrimSpace(string(root))}
	return append(sources, "/usr/share/common-licenses", "/usr/share/man", "/usr/share/doc",
		"/usr/share/perl", "/usr/lib/python3", "/usr/share/dict"), nil
}

// inputFile describes the generated input.
type inputFile struct {
	path  string
	bytes int64
	lines int64
	sum   [sha256.Size]byte
	// files counts the source files that contributed lines. repeats counts the passes over them, of
	// which the last may be partial.
	files   int
	repeats int
}

// createInput writes whole lines from the sources until the file reaches the given size.
func createInput(ctx context.Context, path string, sources []string, bytes int64) (
	*inputFile, error) {
	out, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	sum := sha256.New()
	w := &inputWriter{file: &inputFile{path: path}, bytes: bytes,
		out: bufio.NewWriterSize(io.MultiWriter(out, sum), 1<<20)}
	for w.file.bytes < bytes {
		before := w.file.bytes
		w.file.repeats++
		for _, source := range sources {
			if err := w.addTree(ctx, source); err != nil {
				return nil, err
			}
		}
		if w.file.bytes == before {
			return nil, fmt.Errorf("there is no text in %s", strings.Join(sources, ", "))
		}
	}
	if err := w.out.Flush(); err != nil {
		return nil, err
	}
	copy(w.file.sum[:], sum.Sum(nil))
	return w.file, nil
}

// inputWriter copies lines from source files to the input file.
type inputWriter struct {
	file  *inputFile
	bytes int64 // target size
	out   *bufio.Writer
}

// addTree adds the lines of all text files below root. It skips unreadable files, because any text
// will do.
func (w *inputWriter) addTree(ctx context.Context, root string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if w.file.bytes >= w.bytes {
			return filepath.SkipAll
		}
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		text, err := readText(path)
		if err != nil || !isText(text) {
			return nil
		}
		return w.addLines(text)
	})
}

// readText reads a file, and decompresses it if its name ends in ".gz".
func readText(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	in := io.Reader(file)
	if strings.HasSuffix(path, ".gz") {
		if in, err = gzip.NewReader(file); err != nil {
			return nil, err
		}
	}
	text, err := io.ReadAll(io.LimitReader(in, sourceBytesMax+1))
	if len(text) > sourceBytesMax {
		return nil, fmt.Errorf("%s is too large", path)
	}
	return text, err
}

// isText reports whether the first KiB has no NUL byte. addLines also checks each line.
func isText(text []byte) bool {
	return !bytes.Contains(text[:min(len(text), 1024)], []byte{0})
}

// addLines adds the lines that every client can write unchanged. Java treats a carriage return as a
// line terminator and replaces invalid UTF-8, and kcat drops empty lines.
func (w *inputWriter) addLines(text []byte) error {
	added := false
	for line := range bytes.Lines(text) {
		if len(line) < lineBytesMin || len(line) > lineBytesMax || line[len(line)-1] != '\n' ||
			bytes.ContainsAny(line, "\r\x00") || !utf8.Valid(line) {
			continue
		}
		if _, err := w.out.Write(line); err != nil {
			return err
		}
		added = true
		w.file.bytes += int64(len(line))
		if w.file.lines++; w.file.bytes >= w.bytes {
			break
		}
	}
	if added && w.file.repeats == 1 {
		w.file.files++
	}
	return nil
}
