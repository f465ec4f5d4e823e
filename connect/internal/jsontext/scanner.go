package jsontext

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// maxDepth bounds the nesting of arrays and objects, and so the recursion of their readers.
const maxDepth = 500

// Scanner reads the tokens of Text. After an error it behaves as at the end of
// the text, so a caller checks Err once. Errors never quote the text.
//
// Unlike the Decoder of encoding/json/jsontext, it lets a caller advance Pos over text that it
// recognizes. With that Decoder, the JSON converter needs 50% more CPU time for a change event.
type Scanner struct {
	Text  string
	Pos   int
	Err   error
	depth int
}

// Fail stops the scanner, and keeps the first error.
func (s *Scanner) Fail(err error) {
	if s.Err == nil {
		s.Err = err
	}
	s.Pos = len(s.Text)
}

func (s *Scanner) expected(what string) {
	if s.Err == nil {
		s.Fail(fmt.Errorf("invalid JSON at byte %d: expected %s", s.Pos, what))
	}
}

// Peek skips white space and returns the next byte, or 0 at the end.
func (s *Scanner) Peek() byte {
	for ; s.Pos < len(s.Text); s.Pos++ {
		if c := s.Text[s.Pos]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// Expect reads one punctuation character.
func (s *Scanner) Expect(c byte) {
	if s.Peek() != c {
		s.expected(strconv.QuoteRune(rune(c)))
		return
	}
	s.Pos++
}

// Literal reads null, true or false.
func (s *Scanner) Literal(word string) {
	if !strings.HasPrefix(s.Text[s.Pos:], word) {
		s.expected("a value")
		return
	}
	s.Pos += len(word)
}

// End fails unless only white space remains.
func (s *Scanner) End() {
	if s.Peek(); s.Pos < len(s.Text) {
		s.expected("the end")
	}
}

// Open starts an array or an object, and reports whether it has a member.
func (s *Scanner) Open(opening, closing byte) bool {
	s.Expect(opening)
	if s.Peek() == closing {
		s.Pos++
		return false
	}
	if s.depth++; s.depth > maxDepth {
		s.Fail(fmt.Errorf("JSON is nested more than %d levels deep", maxDepth))
	}
	return s.Err == nil
}

// Next reads the comma or closing bracket after a member, and reports whether another member
// follows.
func (s *Scanner) Next(closing byte) bool {
	if s.Peek() == ',' {
		s.Pos++
		return true
	}
	s.depth--
	s.Expect(closing)
	return false
}

// Key reads a member's name and its colon.
func (s *Scanner) Key() string {
	name := s.Quoted()
	s.Expect(':')
	return name
}

// Quoted reads a string. The result shares the memory of Text unless it has escapes.
func (s *Scanner) Quoted() string {
	s.Expect('"')
	var unescaped []byte
	for start := s.Pos; s.Err == nil; {
		s.Pos += plainPrefix(s.Text[s.Pos:])
		switch rest := s.Text[s.Pos:]; {
		case rest == "" || rest[0] < ' ':
			s.expected("a closing quote")
		case rest[0] == '"':
			tail := s.Text[start:s.Pos]
			s.Pos++
			if unescaped == nil {
				return tail
			}
			return string(unescaped) + tail
		case rest[0] == '\\':
			unescaped = append(unescaped, s.Text[start:s.Pos]...)
			unescaped = utf8.AppendRune(unescaped, s.escape())
			start = s.Pos
		default:
			if _, size := utf8.DecodeRuneInString(rest); size > 1 {
				s.Pos += size
			} else {
				s.expected("UTF-8")
			}
		}
	}
	return ""
}

func (s *Scanner) escape() rune {
	rest := s.Text[s.Pos:]
	if len(rest) > 1 {
		if i := strings.IndexByte(escapeLetters, rest[1]); i >= 0 {
			s.Pos += 2
			return rune(escaped[i])
		}
	}
	r := codeUnit(rest)
	if r < 0 {
		s.expected("an escape sequence")
		return 0
	}
	s.Pos += 6
	if pair := utf16.DecodeRune(r, codeUnit(rest[6:])); pair != utf8.RuneError {
		s.Pos += 6
		return pair
	}
	if utf16.IsSurrogate(r) {
		s.expected("both halves of a surrogate pair")
	}
	return r
}

// codeUnit returns the value of a leading \uXXXX, or -1.
func codeUnit(text string) rune {
	if len(text) >= 6 && text[:2] == `\u` {
		if n, err := strconv.ParseUint(text[2:6], 16, 16); err == nil {
			return rune(n)
		}
	}
	return -1
}

// Number reads a number, and reports whether it has neither fraction nor exponent.
func (s *Scanner) Number() (text string, integer bool) {
	start := s.Pos
	s.accept('-')
	if !s.accept('0') {
		s.digits()
	}
	end := s.Pos
	if s.accept('.') {
		s.digits()
	}
	if s.accept('e') || s.accept('E') {
		if !s.accept('+') {
			s.accept('-')
		}
		s.digits()
	}
	return s.Text[start:s.Pos], end == s.Pos
}

func (s *Scanner) accept(c byte) bool {
	if s.Pos < len(s.Text) && s.Text[s.Pos] == c {
		s.Pos++
		return true
	}
	return false
}

func (s *Scanner) digits() {
	text, i := s.Text, s.Pos
	for i < len(text) && text[i]-'0' <= 9 {
		i++
	}
	if i == s.Pos {
		s.expected("a value")
		return
	}
	s.Pos = i
}

// Skip validates the next value and returns its text.
func (s *Scanner) Skip() string {
	first := s.Peek()
	start := s.Pos
	switch first {
	case '{':
		for more := s.Open('{', '}'); more; more = s.Next('}') {
			s.Key()
			s.Skip()
		}
	case '[':
		for more := s.Open('[', ']'); more; more = s.Next(']') {
			s.Skip()
		}
	case '"':
		s.Quoted()
	case 'n':
		s.Literal("null")
	case 't':
		s.Literal("true")
	case 'f':
		s.Literal("false")
	default:
		s.Number()
	}
	return s.Text[start:s.Pos]
}
