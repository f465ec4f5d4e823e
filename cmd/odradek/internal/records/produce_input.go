package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"odradek/cmd/internal/cli"
)

// input is a file or stdin.
type input struct {
	io.ReadCloser
	name string // for messages; empty if there is only one input
	// file is nil unless the input is a regular file, which can be read twice.
	file *os.File
}

// regularFile returns in if it is a regular file, and otherwise nil.
func regularFile(in io.Reader) *os.File {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return file
		}
	}
	return nil
}

// location names a line in a message.
func (in input) location(line int64) string {
	if in.name == "" {
		return fmt.Sprintf("line %d", line)
	}
	return fmt.Sprintf("line %d of %s", line, in.name)
}

// locate adds the location of a line to its error.
func (in input) locate(line int64, err error) error {
	located := &cli.Error{Message: fmt.Sprintf("%s: %v", in.location(line), err), Cause: err}
	if cause, ok := errors.AsType[*cli.Error](err); ok {
		located.Hint = cause.Hint
	}
	return located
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
			s.list = append(s.list, input{io.NopCloser(stdin), "stdin", regularFile(stdin)})
			s.stdin = true
			continue
		}
		file, err := os.Open(path)
		if err != nil {
			return cli.FileError(err)
		}
		s.list = append(s.list, input{file, path, regularFile(file)})
		switch info, err := file.Stat(); {
		case err != nil:
			return cli.FileError(err)
		case info.IsDir():
			return &cli.Error{Message: path + " is a directory, not a file"}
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
	parser  *lineParser
	isText  bool
	isUTF16 bool
	trimsCR bool
}

func (p *lineParser) scan(in io.Reader) *scanner {
	// In JSON, a CR is white space. A flag that contains one expects to find it in the line.
	s := &scanner{parser: p, trimsCR: p.delimiter == "\n" && !p.importer.enabled &&
		!bytes.ContainsRune(p.separator, '\r') && !bytes.ContainsRune(p.null, '\r')}
	if !p.raw && utf8.ValidString(p.delimiter) && !strings.Contains(p.delimiter, "\x00") {
		in = s.decode(in)
		if !s.isText {
			p.notes.binary.Store(true)
		} else if s.isUTF16 && !p.importer.enabled {
			p.notes.utf16.Store(true)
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
		if s.isUTF16 && bytes.ContainsAny(line, notUTF16) {
			s.lines-- // the caller locates an error after the last line that was read
			return nil, errUTF16
		}
		if s.isText {
			if line = s.trim(line); len(line) == 0 && s.unterminated {
				continue // an empty file with a byte-order mark
			}
		}
		if s.parser.skips(line) {
			continue
		}
		if p := s.parser; p.values.spec != "" && !p.tombstone && len(p.separator) == 0 &&
			len(bytes.TrimSpace(line)) == 0 {
			p.notes.blank.Add(1)
			continue
		}
		if s.isText && len(line) == 0 && !s.parser.tombstone {
			s.parser.notes.empty.Add(1)
		}
		return line, nil
	}
}

// trim removes byte-order marks and a final CR, unless the line is binary data.
func (s *scanner) trim(line []byte) []byte {
	p, text := s.parser, line
	// Concatenated files have a mark at the start of later lines too.
	if s.lines == 1 || p.delimiter == "\n" || p.delimiter == "\r\n" {
		for bytes.HasPrefix(text, []byte(byteOrderMark)) {
			text = text[len(byteOrderMark):]
		}
	}
	hasMark, hasCR := len(text) < len(line), false
	if s.trimsCR {
		text, hasCR = bytes.CutSuffix(text, []byte("\r"))
	}
	if (hasMark || hasCR) && p.isBinary(line) {
		p.notes.binary.Store(true)
		return line
	}
	if hasMark && !p.importer.enabled {
		p.notes.marks.Add(1)
	}
	if hasCR {
		p.notes.crlf.Add(1)
	}
	if s.trimsCR && s.lines == 1 && s.unterminated && bytes.IndexByte(text, '\r') >= 0 {
		p.notes.onlyCR.Store(true)
	}
	return text
}

// textControls are the control characters of text files: white space, terminal sequences, and the
// field separators of ASCII, FIX and Hive.
const textControls = "\t\n\v\f\r\a\x1b\x1c\x1d\x1e\x1f\x01\x02\x03"

// isBinary reports whether line has another control character that is not in the key separator.
func (p *lineParser) isBinary(line []byte) bool {
	for _, b := range line {
		if b < ' ' && strings.IndexByte(textControls, b) < 0 && bytes.IndexByte(p.separator, b) < 0 {
			return true
		}
	}
	return false
}
