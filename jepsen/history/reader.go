package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
	"unicode/utf8"
)

// LineBytesMax limits the length of a line. It allows a scan of several million records.
const LineBytesMax = 256 << 20

// LineError is a mistake in a history.
type LineError struct {
	Line int
	Err  error
}

// Error returns the line and the mistake.
func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the mistake.
func (e *LineError) Unwrap() error { return e.Err }

// Read calls visit for each event of a file, and stops at the first error. A truncated file ends
// with an Incomplete event.
func Read(in io.Reader, visit func(Event) error) error {
	scanner := bufio.NewScanner(in)
	scanner.Buffer(make([]byte, 64<<10), LineBytesMax)
	scanner.Split(splitLines())
	var file framing
	number := 0
	for scanner.Scan() {
		number++
		line := bytes.TrimSpace(bytes.TrimPrefix(scanner.Bytes(), []byte("\uFEFF")))
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		err := checkSyntax(line)
		terminated := bytes.HasSuffix(scanner.Bytes(), []byte("\n"))
		if errors.Is(err, errUnfinished) && !terminated {
			if err := scanner.Err(); err != nil {
				return err
			}
			return visit(Event{Line: number, Type: Incomplete, Text: "the file ends within this line"})
		}
		if err != nil {
			return &LineError{number, err}
		}
		event, err := decode(string(line))
		if err == nil {
			err = file.accept(&event)
		}
		if err != nil {
			return &LineError{number, err}
		}
		event.Line = number
		if err := visit(event); err != nil {
			return err
		}
	}
	switch err := scanner.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return &LineError{number + 1, fmt.Errorf("the line exceeds %d MiB", LineBytesMax>>20)}
	case err != nil:
		return err
	case file.sealed && !file.ended:
		return visit(Event{Line: number, Type: Incomplete, Text: "the file ends without its footer"})
	}
	return nil
}

// splitLines keeps the line endings, and searches each byte of a long line only once.
func splitLines() bufio.SplitFunc {
	searched := 0
	return func(data []byte, atEOF bool) (int, []byte, error) {
		length := len(data)
		if i := bytes.IndexByte(data[searched:], '\n'); i >= 0 {
			length = searched + i + 1
		} else if !atEOF || length == 0 {
			searched = length
			return 0, nil, nil
		}
		searched = 0
		return length, data[:length], nil
	}
}

var errUnfinished = errors.New("the JSON object is unfinished; write each event on one line")

func checkSyntax(line []byte) error {
	errEncoding := errors.New("the text is not UTF-8; save the file as uncompressed UTF-8")
	isText := utf8.Valid(line) && bytes.IndexByte(line, 0) < 0
	if line[0] == '{' && isText && json.Valid(line) {
		return nil
	}
	err := json.NewDecoder(bytes.NewReader(line)).Decode(new(json.RawMessage))
	switch {
	case line[0] == '{' && errors.Is(err, io.ErrUnexpectedEOF):
		return errUnfinished
	case !isText:
		return errEncoding
	case line[0] != '{' || err == nil:
		return errors.New("expected one JSON object per line, without commas or brackets around it")
	}
	return fmt.Errorf("invalid JSON: %w", err)
}

// framing checks what concerns a file as a whole.
type framing struct {
	begun, sealed, ended bool
	latest               time.Duration
}

func (f *framing) accept(event *Event) error {
	if f.ended {
		return errors.New("an event follows the footer; a file holds one history")
	}
	switch event.Type {
	case Header:
		if f.begun {
			return errors.New("the header must be the first event; a file holds one history")
		}
		f.sealed = event.Sealed
	case Footer:
		f.ended = true
	case Invoke, OK, Fail, Info:
		if event.Time != 0 && event.Time < f.latest {
			return errors.New(`"time" decreases, but the order of the lines must be real time; ` +
				`sort the lines, or omit "time"`)
		}
		f.latest = max(f.latest, event.Time)
	}
	f.begun = true
	return nil
}
