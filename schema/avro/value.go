package avro

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Shape is the kind of a JSON value.
type Shape uint8

// The shapes.
const (
	JSONNull Shape = iota
	JSONBoolean
	JSONNumber
	JSONString
	JSONArray
	JSONObject
)

// String describes the shape for an error message.
func (s Shape) String() string {
	return [...]string{"null", "a boolean", "a number", "a string", "an array", "an object"}[s]
}

// shapeOf returns the shape of the value that begins with a byte.
func shapeOf(first byte) Shape {
	switch first {
	case 'n':
		return JSONNull
	case 't', 'f':
		return JSONBoolean
	case '"':
		return JSONString
	case '[':
		return JSONArray
	case '{':
		return JSONObject
	}
	return JSONNumber
}

// Value is a JSON value that keeps the order of members and the digits of numbers.
type Value struct {
	Shape   Shape
	Text    string // the content of a string, or the literal of another scalar
	Items   []Value
	Members Object
}

// Object is the members of a JSON object.
type Object []Member

// Member is a member of a JSON object.
type Member struct {
	Name  string
	Value Value
}

// Get returns the value of a member, or nil.
func (o Object) Get(name string) *Value {
	for i := range o {
		if o[i].Name == name {
			return &o[i].Value
		}
	}
	return nil
}

// Text returns the value of a member, if it is a string.
func (o Object) Text(name string) (string, bool) {
	if v := o.Get(name); v != nil && v.Shape == JSONString {
		return v.Text, true
	}
	return "", false
}

// String returns the value as JSON.
func (v Value) String() string { return string(appendValue(nil, v)) }

// scan replaces the comments of a JSON text with spaces, and measures its nesting.
func scan(text string) (plain []byte, deepest int) {
	plain = []byte(text)
	for i, depth := 0, 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += stringLength(text[i:]) - 1
		case '[', '{':
			depth++
			deepest = max(deepest, depth)
		case ']', '}':
			depth--
		case '/':
			n := commentLength(text[i:])
			if n == 0 { // a syntax error
				return plain, deepest
			}
			copy(plain[i:], bytes.Repeat([]byte(" "), n))
			i += n - 1
		}
	}
	return plain, deepest
}

// stringLength returns the length of the leading string, including its quotes.
func stringLength(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return i + 1
		case '\\':
			i++
		}
	}
	return len(text)
}

func commentLength(text string) int {
	if strings.HasPrefix(text, "//") {
		if n := strings.IndexAny(text, "\r\n"); n >= 0 {
			return n
		}
		return len(text)
	}
	if rest, ok := strings.CutPrefix(text, "/*"); ok {
		if n := strings.Index(rest, "*/"); n >= 0 {
			return n + len("/**/")
		}
	}
	return 0
}

// firstValue drops what follows the first JSON value, which older versions of Java's Avro ignore.
func firstValue(text string) string {
	plain, _ := scan(text)
	decoder := json.NewDecoder(bytes.NewReader(plain))
	if decoder.Decode(new(json.RawMessage)) != nil {
		return text
	}
	return text[:decoder.InputOffset()]
}

// parseJSON parses a text. Unless it is strict, it follows Java's schema parser: it allows
// comments, and a repeated member keeps its first position and its last value.
func parseJSON(text string, nestingMax int, strict bool) (Value, error) {
	plain, depth := scan(text)
	switch {
	case depth > nestingMax:
		return Value{}, errNesting
	case !utf8.Valid(plain):
		return Value{}, errors.New("the text is not valid UTF-8")
	case strict:
		copy(plain, text)
	}
	if !json.Valid(plain) {
		err := json.Unmarshal(plain, new(json.RawMessage))
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			err = fmt.Errorf("invalid JSON at byte %d: %w", syntax.Offset, err)
		}
		return Value{}, err
	}
	b := builder{rest: string(plain), strict: strict}
	v := b.value()
	return v, b.err
}

// builder builds the Value of a valid JSON text.
type builder struct {
	rest   string
	strict bool
	err    error
}

// peek skips separators and returns the first byte of the next token.
func (b *builder) peek() byte {
	for b.rest[0] <= ' ' || b.rest[0] == ',' || b.rest[0] == ':' {
		b.rest = b.rest[1:]
	}
	return b.rest[0]
}

func (b *builder) take(n int) (token string) {
	token, b.rest = b.rest[:n], b.rest[n:]
	return token
}

func (b *builder) value() Value {
	v := Value{Shape: shapeOf(b.peek())}
	switch v.Shape {
	case JSONString:
		v.Text = b.unquote(b.take(stringLength(b.rest)))
	case JSONArray:
		for b.take(1); b.peek() != ']'; {
			v.Items = append(v.Items, b.value())
		}
		b.take(1)
	case JSONObject:
		v.Members = b.object()
	default:
		n := strings.IndexAny(b.rest, ",]} \t\r\n")
		if n < 0 {
			n = len(b.rest)
		}
		v.Text = b.take(n)
	}
	return v
}

func (b *builder) object() (members Object) {
	positions := map[string]int{}
	for b.take(1); b.peek() != '}'; {
		name := b.value().Text
		if i, repeated := positions[name]; !repeated {
			positions[name] = len(members)
			members = append(members, Member{name, b.value()})
		} else if members[i].Value = b.value(); b.strict && b.err == nil {
			b.err = fmt.Errorf("an object has the key %.40q twice", name)
		}
	}
	b.take(1)
	return members
}

func (b *builder) unquote(token string) (s string) {
	if !strings.Contains(token, `\`) {
		return token[1 : len(token)-1]
	}
	if err := json.Unmarshal([]byte(token), &s); err != nil {
		b.err = err
	}
	// Unmarshal turns half a surrogate pair into U+FFFD.
	if n := strings.Count(s, "\uFFFD"); n > 0 && b.strict &&
		n > strings.Count(token, "\uFFFD")+strings.Count(strings.ToLower(token), `\ufffd`) {
		b.err = errors.New("a string has an unpaired surrogate, which UTF-8 cannot represent")
	}
	return s
}
