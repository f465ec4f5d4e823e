package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/metadata/config"
	"odradek/lab/protocols"
)

// File is a valid scenario.
type File struct {
	Name string
	// Text is the source, in which every line ends with \n.
	Text      string
	Overrides []string
	// Seed is that of the seed statement, or 1.
	Seed uint64
	// Defaults are the implicit statements that precede the file's own Statements. Their Line is 0.
	Defaults, Statements []*Statement
	// Scope has everything that the file declares.
	Scope *Scope
}

// Error is a problem with a line or, if Line is 0, with a whole file or an override.
type Error struct {
	File string
	Line int
	Err  error
}

// Error returns the position and the problem. It is safe to print.
func (e *Error) Error() string {
	position := e.File
	if e.Line > 0 {
		position += fmt.Sprintf(":%d", e.Line)
	}
	return readable.Escape(position+": "+e.Err.Error(), "\n")
}

// Unwrap returns the problem without its position.
func (e *Error) Unwrap() error { return e.Err }

// Parse reads a scenario. name is only for messages. Each override is NAME=VALUE. The file can
// also name the variants in own, which must have passed CheckVariants. The error is an *Error.
func Parse(name, text string, overrides []string, own ...protocols.Variant) (*File, error) {
	f := &File{Name: name, Overrides: slices.Clone(overrides), Seed: 1, Scope: newScope(own)}
	if line, err := f.parse(text); err != nil {
		return nil, &Error{File: name, Line: line, Err: err}
	}
	return f, nil
}

var errTooLarge = fmt.Errorf("a scenario has at most %d KiB", FileBytesMax>>10)

func (f *File) parse(text string) (line int, err error) {
	if len(text) > FileBytesMax {
		return 0, errTooLarge
	}
	if f.Text, err = config.DecodeText([]byte(text)); err != nil {
		return 0, err
	}
	if f.Text != "" && !strings.HasSuffix(f.Text, "\n") {
		f.Text += "\n"
	}
	p, err := newParser(f)
	if err != nil {
		return 0, err
	}
	if err := p.addDefaults(); err != nil {
		return 0, err
	}
	for i, text := range strings.Split(f.Text, "\n") {
		if err := p.addLine(i+1, text); err != nil {
			return i + 1, err
		}
	}
	if err := p.finishOverrides(); err != nil {
		return 0, err
	}
	return f.lastLineOf("set"), checkSettings(f.Scope)
}

func (f *File) lastLineOf(name string) (line int) {
	for _, s := range f.Statements {
		if s.Name == name {
			line = s.Line
		}
	}
	return line
}

// Append returns the file with one more line, which must not be a declaration. The error is an
// *Error.
func (f *File) Append(line string) (*File, error) {
	line = strings.TrimSpace(line)
	next := *f
	next.Text += line + "\n"
	next.Statements = slices.Clip(f.Statements)
	next.Scope = f.Scope.clone()
	next.Scope.started = true
	number := strings.Count(f.Text, "\n") + 1
	if err := next.parseLast(number, line); err != nil {
		return nil, &Error{File: f.Name, Line: number, Err: err}
	}
	return &next, nil
}

func (f *File) parseLast(number int, line string) error {
	if strings.ContainsAny(line, "\r\n") {
		return errors.New("expected one line")
	}
	if len(f.Text) > FileBytesMax {
		return errTooLarge
	}
	if decoded, err := config.DecodeText([]byte(f.Text)); err != nil || decoded != f.Text {
		return errors.New("the line is not plain UTF-8 text")
	}
	p, err := newParser(f)
	if err != nil {
		return err
	}
	return p.addLine(number, line)
}
