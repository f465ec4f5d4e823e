package produce

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
)

// input is a file or stdin.
type input struct {
	io.ReadCloser
	name string // for messages; empty if there is only one input
}

// location names a line in a message.
func (in input) location(line int64) string {
	if in.name == "" {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("line %d of %s", line, in.name)
}

// inputs are the opened sources of a command.
type inputs struct {
	list []input
	size int64 // of the regular files
	// stdin is set if stdin is read, and stream if another source is not a regular file.
	stdin, stream bool
}

// open opens all paths, so that a wrong one is found before anything is sent.
func (s *inputs) open(paths []string, stdin io.Reader) error {
	if len(paths) == 0 {
		paths = []string{"-"}
	}
	for _, path := range paths {
		if path == "" || path == "-" {
			s.list, s.stdin = append(s.list, input{io.NopCloser(stdin), "stdin"}), true
			continue
		}
		file, err := os.Open(path)
		if err != nil {
			return clierr.File(err)
		}
		s.list = append(s.list, input{file, path})
		switch info, err := file.Stat(); {
		case err != nil:
			return clierr.File(err)
		case info.IsDir():
			return &clierr.Error{Message: path + " is a directory, not a file"}
		case info.Mode().IsRegular():
			s.size += info.Size()
		default:
			s.stream = true
		}
	}
	if len(s.list) == 1 {
		s.list[0].name = ""
	}
	if s.stdin || s.stream {
		s.size = 0
	}
	return nil
}

func (s *inputs) close() {
	for _, in := range s.list {
		in.Close()
	}
}

// scanner returns the lines of an input that are records, without the byte-order marks and carriage
// returns that belong to a text file rather than to its data.
type scanner struct {
	*lineReader
	parser *lineParser
	isText bool
}

func (p *lineParser) scan(in io.Reader) *scanner {
	s := &scanner{parser: p}
	if !p.raw && utf8.ValidString(p.delimiter) && !strings.Contains(p.delimiter, "\x00") {
		if in, s.isText = detectEncoding(in); !s.isText {
			p.notes.binary.Store(true)
		}
	}
	s.lineReader = newLineReader(in, p.delimiter)
	return s
}

// next returns the next line that is not skipped, or io.EOF.
func (s *scanner) next() ([]byte, error) {
	for {
		line, err := s.lineReader.next()
		if err != nil {
			return nil, err
		}
		if s.isText {
			if line = s.trim(line); len(line) == 0 && s.unterminated {
				continue // an empty file with a byte-order mark
			}
		}
		if s.parser.skips(line) {
			continue
		}
		if s.isText && len(line) == 0 && !s.parser.tombstone {
			s.parser.notes.empty.Add(1)
		}
		return line, nil
	}
}

func (s *scanner) trim(line []byte) []byte {
	if bytes.IndexByte(line, 0) >= 0 {
		s.parser.notes.binary.Store(true)
		return line
	}
	// Concatenated files have a mark at the start of later lines too.
	for bytes.HasPrefix(line, []byte(config.MarkUTF8)) {
		line = line[len(config.MarkUTF8):]
	}
	if s.parser.delimiter != "\n" || s.parser.importer.enabled { // in JSON, a CR is white space
		return line
	}
	if n := len(line); n > 0 && line[n-1] == '\r' {
		line = line[:n-1]
		s.parser.notes.crlf.Add(1)
	}
	if s.lines == 1 && s.unterminated && bytes.IndexByte(line, '\r') >= 0 {
		s.parser.notes.onlyCR.Store(true)
	}
	return line
}
