package jsonschema

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// checkJSON returns an error unless the text is one JSON value.
func checkJSON(text []byte) error {
	if !utf8.Valid(text) {
		return errors.New("invalid JSON: the text is not UTF-8")
	}
	if json.Valid(text) {
		return nil
	}
	err := json.Unmarshal(text, new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		err = fmt.Errorf("%w at byte %d", err, syntax.Offset)
	}
	return fmt.Errorf("invalid JSON: %w", err)
}

// scanner splits JSON that is known to be well-formed. json.Decoder takes five times as long.
type scanner struct{ rest string }

// next returns the next bracket, key or scalar, or "" at the end.
func (s *scanner) next() string {
	text := s.rest
	for text != "" && isSeparator(text[0]) {
		text = text[1:]
	}
	if text == "" {
		return ""
	}
	end := 1
	switch text[0] {
	case '{', '}', '[', ']':
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end++
	default:
		for end < len(text) && !isSeparator(text[end]) && !isClosing(text[end]) {
			end++
		}
	}
	s.rest = text[end:]
	return text[:end]
}

func isSeparator(c byte) bool { return c <= ' ' || c == ',' || c == ':' }
func isClosing(c byte) bool   { return c == '}' || c == ']' }

func unquote(literal string) string {
	if !strings.Contains(literal, `\`) {
		return literal[1 : len(literal)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(literal), &text) // it is well-formed
	return text
}

// appendQuoted escapes only what it must, so that all spellings of a string give the same text.
func appendQuoted(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for _, c := range []byte(s) {
		if c >= ' ' && c != '"' && c != '\\' {
			dst = append(dst, c)
		} else if i := strings.IndexByte("\"\\\b\f\n\r\t", c); i >= 0 {
			dst = append(dst, '\\', `"\bfnrt`[i])
		} else {
			dst = fmt.Appendf(dst, `\u%04X`, c)
		}
	}
	return append(dst, '"')
}

// pathOf returns the path of a value in a document, for an error message.
func pathOf(tokens []string) string {
	path := "$"
	for _, token := range tokens {
		if _, err := strconv.ParseUint(token, 10, 31); err == nil {
			path += "[" + token + "]"
		} else if quoted := fmt.Sprintf("%.100q", token); token != "" &&
			quoted == `"`+token+`"` && !strings.ContainsAny(token, ".[] ") {
			path += "." + token
		} else {
			path += "[" + quoted + "]"
		}
	}
	return path
}
