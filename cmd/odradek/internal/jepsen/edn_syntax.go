package jepsen

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Limits on one entry of a history.
const (
	ednDepthMax      = 200
	ednEntryBytesMax = 16 << 20
)

// ednForm is an EDN value. Tags are dropped, and scalars stay text, so that Clojure's extensions
// such as ratios and #object[Name 0x1f "text"] need no support.
type ednForm struct {
	// kind is '[' for a vector, list or set, '{' for a map, '"' for a string, and otherwise 0.
	kind byte
	text string
	// items holds a map's keys and values in turn.
	items []ednForm
}

func (f ednForm) isNil() bool { return f.kind == 0 && (f.text == "" || f.text == "nil") }

// get returns the value of a keyword in a map, or the zero form.
func (f ednForm) get(keyword string) ednForm {
	for i := 0; f.kind == '{' && i < len(f.items); i += 2 {
		if f.items[i].text == keyword {
			return f.items[i+1]
		}
	}
	return ednForm{}
}

// name returns a keyword without its colon, or the text of any other form.
func (f ednForm) name() string { return strings.TrimPrefix(f.String(), ":") }

// String returns the form as text, without the quotes of strings.
func (f ednForm) String() string {
	if f.kind != '[' && f.kind != '{' {
		return f.text
	}
	parts := make([]string, len(f.items))
	for i, item := range f.items {
		parts[i] = item.String()
	}
	return string(f.kind) + strings.Join(parts, " ") + string(closerOf(f.kind))
}

func closerOf(opener byte) byte { return "])}"[strings.IndexByte("[({", opener)] }

// ednParser reads forms. After an error, which is io.EOF at the end, it returns zero values.
type ednParser struct {
	in *bufio.Reader
	// window is the unread part of the bytes that in has buffered.
	window []byte
	line   int
	// size counts the bytes of the current entry.
	size   int
	buffer []byte
	// open holds the items of unfinished collections, and closed those of the finished ones. Both
	// are reused, so a form's items are valid only until the next entry.
	open, closed []ednForm
	err          error
}

func (p *ednParser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// fill extends the window to at least count bytes, unless the input ends.
func (p *ednParser) fill(count int) {
	_, _ = p.in.Discard(p.in.Buffered() - len(p.window)) // buffered bytes cause no error
	_, err := p.in.Peek(count)
	p.window, _ = p.in.Peek(p.in.Buffered())
	if err != io.EOF || len(p.window) == 0 {
		p.fail(err)
	}
}

func (p *ednParser) peek() byte {
	if len(p.window) == 0 {
		p.fill(1)
	}
	if p.err != nil {
		return 0
	}
	return p.window[0]
}

func (p *ednParser) take() byte {
	c := p.peek()
	if p.err != nil {
		return 0
	}
	p.window = p.window[1:]
	if c == '\n' {
		p.line++
	}
	p.size++
	if p.size > ednEntryBytesMax {
		p.fail(fmt.Errorf("the entry exceeds %d MiB", ednEntryBytesMax>>20))
	}
	return c
}

func (p *ednParser) hasPrefix(prefix string) bool {
	if len(p.window) < len(prefix) {
		p.fill(len(prefix))
	}
	return bytes.HasPrefix(p.window, []byte(prefix))
}

// skip passes white space, comments, discarded forms and tags, and returns the next byte.
func (p *ednParser) skip(depth int) byte {
	for p.err == nil {
		switch c := p.peek(); {
		case c == ' ' || c == ',' || c == '\n' || c == '\r' || c == '\t':
			p.take()
		case c == ';':
			for p.peek() != '\n' && p.err == nil {
				p.take()
			}
		case c != '#' || p.hasPrefix("#{") || p.hasPrefix("##") || p.hasPrefix("#'"):
			return c
		case p.hasPrefix("#_"):
			p.take()
			p.take()
			p.form(depth + 1)
		default:
			p.token()
		}
	}
	return 0
}

func (p *ednParser) form(depth int) ednForm {
	if depth > ednDepthMax {
		p.fail(errors.New("the entry is nested too deeply"))
	}
	switch c := p.skip(depth); {
	case p.err != nil:
		return ednForm{}
	case c == '#' && p.hasPrefix("#{"):
		p.take()
		return p.collection('[', depth)
	case c == '[' || c == '(':
		return p.collection('[', depth)
	case c == '{':
		return p.collection('{', depth)
	case c == '"':
		return ednForm{kind: '"', text: p.quoted()}
	case c == ']' || c == ')' || c == '}':
		p.fail(fmt.Errorf("invalid EDN: unexpected %q", c))
		return ednForm{}
	}
	return ednForm{text: trimBigInt(p.token())}
}

// trimBigInt turns 1N into 1, which Clojure considers equal.
func trimBigInt(token string) string {
	number, isBig := strings.CutSuffix(token, "N")
	digits := strings.TrimPrefix(number, "-")
	if isBig && digits != "" && strings.Trim(digits, "0123456789") == "" {
		return number
	}
	return token
}

func (p *ednParser) collection(kind byte, depth int) ednForm {
	opener := p.take()
	if p.err != nil {
		return ednForm{}
	}
	closer := closerOf(opener)
	first := len(p.open)
	for p.skip(depth) != closer && p.err == nil {
		item := p.form(depth + 1)
		p.open = append(p.open, item)
	}
	start := len(p.closed)
	p.closed = append(p.closed, p.open[first:]...)
	p.open = p.open[:first]
	f := ednForm{kind: kind, items: p.closed[start:]}
	if kind == '{' && len(f.items)%2 != 0 {
		p.fail(errors.New("invalid EDN: a map has a key without a value"))
	}
	if p.err != nil {
		return ednForm{}
	}
	p.take()
	return f
}

func (p *ednParser) token() string {
	p.buffer = append(p.buffer[:0], p.take())
	if p.buffer[0] == '\\' {
		p.buffer = append(p.buffer, p.take())
	}
	for !isDelimiter(p.peek()) && p.err == nil {
		p.buffer = append(p.buffer, p.take())
	}
	return string(p.buffer)
}

func isDelimiter(c byte) bool {
	switch c {
	case ' ', ',', '\n', '\r', '\t', ';', '"', '[', ']', '(', ')', '{', '}':
		return true
	}
	return false
}

// quoted reads a string. Escapes stay as they are, which keeps different strings different.
func (p *ednParser) quoted() string {
	p.take()
	p.buffer = p.buffer[:0]
	for c := p.take(); c != '"' && p.err == nil; c = p.take() {
		p.buffer = append(p.buffer, c)
		if c == '\\' {
			p.buffer = append(p.buffer, p.take())
		}
	}
	return string(p.buffer)
}

// each visits the top-level forms, or the elements of a single vector or list. It returns
// io.ErrUnexpectedEOF if the input is truncated.
func (p *ednParser) each(visit func(f ednForm, line int) error) error {
	if p.hasPrefix(byteOrderMark) {
		p.window = p.window[len(byteOrderMark):]
	}
	closer := byte(0)
	if c := p.skip(0); c == '[' || c == '(' {
		closer = closerOf(c)
		p.take()
	}
	for p.err == nil {
		p.size = 0
		p.closed = p.closed[:0]
		c := p.skip(0)
		if p.err != nil {
			break
		}
		if closer != 0 && c == closer {
			p.take()
			closer = 0
			continue
		}
		line := p.line
		f := p.form(0)
		if p.err == io.EOF {
			return io.ErrUnexpectedEOF
		}
		if p.err == nil {
			p.fail(visit(f, line))
		}
	}
	switch {
	case p.err != io.EOF:
		return p.err
	case closer != 0:
		return io.ErrUnexpectedEOF
	}
	return nil
}

const byteOrderMark = "\uFEFF"
