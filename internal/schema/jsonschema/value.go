package jsonschema

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/internal/schema"
)

// numberMax bounds the length and the exponent of a number, because arithmetic on it is exact.
const numberMax = 1000

// Value is a JSON value that keeps the order of keys and the spelling of numbers. Do not modify it.
type Value struct {
	// Scalar is a bool, a string or a json.Number. It is nil for null, objects and arrays.
	Scalar any
	// Members is not nil for an object, and Items is not nil for an array.
	Members []Member
	Items   []*Value
	// Ref is the target of a subschema's $ref, unless that is in a metaschema.
	Ref *Value

	literal string // of a scalar
}

// Member is a key of an object and its value.
type Member struct {
	Key   string
	Value *Value

	literal string // of the key
}

// Get returns the value of a key, or nil. The receiver can be nil.
func (v *Value) Get(key string) *Value {
	if v != nil {
		for _, m := range v.Members {
			if m.Key == key {
				return m.Value
			}
		}
	}
	return nil
}

// Text returns the string that v is, or else "". The receiver can be nil.
func (v *Value) Text() string {
	if v == nil {
		return ""
	}
	text, _ := v.Scalar.(string)
	return text
}

// MarshalJSON returns the value as compact JSON.
func (v *Value) MarshalJSON() ([]byte, error) { return v.append(nil, false), nil }

func (v *Value) append(dst []byte, sorted bool) []byte {
	switch {
	case v.Members != nil:
		members := v.Members
		if sorted {
			members = slices.SortedStableFunc(slices.Values(members),
				func(a, b Member) int { return strings.Compare(a.Key, b.Key) })
		}
		dst = append(dst, '{')
		for i, m := range members {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = m.Value.append(append(appendString(dst, m.Key, m.literal), ':'), sorted)
		}
		return append(dst, '}')
	case v.Items != nil:
		dst = append(dst, '[')
		for i, item := range v.Items {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = item.append(dst, sorted)
		}
		return append(dst, ']')
	case v.literal[0] == '"':
		return appendString(dst, v.Text(), v.literal)
	}
	return append(dst, v.literal...)
}

// appendString escapes only what it must, so that all spellings of a string give the same text.
func appendString(dst []byte, s, literal string) []byte {
	if strings.ContainsRune(s, utf8.RuneError) { // possibly an unpaired surrogate, which s has lost
		return append(dst, literal...)
	}
	dst = append(dst, '"')
	for _, c := range []byte(s) {
		if i := strings.IndexByte("\"\\\b\f\n\r\t", c); i >= 0 {
			dst = append(dst, '\\', `"\bfnrt`[i])
		} else if c < ' ' {
			dst = fmt.Appendf(dst, `\u%04X`, c)
		} else {
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

// plain returns the value in the form of encoding/json.
func (v *Value) plain() any {
	switch {
	case v.Members != nil:
		object := make(map[string]any, len(v.Members))
		for _, m := range v.Members {
			object[m.Key] = m.Value.plain()
		}
		return object
	case v.Items != nil:
		array := make([]any, len(v.Items))
		for i, item := range v.Items {
			array[i] = item.plain()
		}
		return array
	}
	return v.Scalar
}

var (
	escapeToken   = strings.NewReplacer("~", "~0", "/", "~1").Replace
	unescapeToken = strings.NewReplacer("~1", "/", "~0", "~").Replace
)

// at returns the value at a JSON pointer, or nil.
func (v *Value) at(pointer string) *Value {
	for _, token := range strings.Split(pointer, "/")[1:] {
		if i, err := strconv.Atoi(token); err == nil && v != nil && i >= 0 && i < len(v.Items) {
			v = v.Items[i]
		} else {
			v = v.Get(unescapeToken(token))
		}
	}
	return v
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

// parseValue parses JSON. A repeated key is an error if strict is set; otherwise its last value
// counts.
func parseValue(text []byte, strict bool) (*Value, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("invalid JSON: the text is not UTF-8")
	}
	if !json.Valid(text) {
		err := json.Unmarshal(text, new(json.RawMessage))
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			err = fmt.Errorf("%w at byte %d", err, syntax.Offset)
		}
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}
	p := parser{rest: string(text), strict: strict}
	return p.value()
}

// parser reads JSON that is known to be well-formed.
type parser struct {
	rest   string
	strict bool
	path   []string
}

// peek skips to the next value, key or closing bracket.
func (p *parser) peek() byte {
	for p.rest[0] <= ' ' || p.rest[0] == ',' || p.rest[0] == ':' {
		p.rest = p.rest[1:]
	}
	return p.rest[0]
}

func (p *parser) take(n int) (literal string) {
	literal, p.rest = p.rest[:n], p.rest[n:]
	return literal
}

func (p *parser) value() (*Value, error) {
	switch p.peek() {
	case '{', '[':
		if len(p.path) == schema.NestingMax {
			return nil, fmt.Errorf("the JSON is nested more than %d deep", schema.NestingMax)
		}
		if p.take(1) == "{" {
			return p.object()
		}
		return p.array()
	case '"':
		text, literal := p.string()
		return &Value{Scalar: text, literal: literal}, nil
	case 'n':
		return &Value{literal: p.take(len("null"))}, nil
	case 't':
		return &Value{Scalar: true, literal: p.take(len("true"))}, nil
	case 'f':
		return &Value{Scalar: false, literal: p.take(len("false"))}, nil
	}
	literal := p.take(len(p.rest) - len(strings.TrimLeft(p.rest, "+-.0123456789Ee")))
	exponent := 0
	if i := strings.IndexAny(literal, "Ee"); i >= 0 {
		exponent, _ = strconv.Atoi(literal[i+1:]) // saturates
	}
	if len(literal) > numberMax || exponent > numberMax || exponent < -numberMax {
		return nil, fmt.Errorf("%s: the length or the exponent of the number exceeds %d",
			pathOf(p.path), numberMax)
	}
	return &Value{Scalar: json.Number(literal), literal: literal}, nil
}

func (p *parser) string() (text, literal string) {
	end, escaped := 1, false
	for ; p.rest[end] != '"'; end++ {
		if p.rest[end] == '\\' {
			end, escaped = end+1, true
		}
	}
	if literal = p.take(end + 1); !escaped {
		return literal[1:end], literal
	}
	var unescaped string
	_ = json.Unmarshal([]byte(literal), &unescaped) // it is well-formed
	return unescaped, literal
}

func (p *parser) child(token string) (*Value, error) {
	p.path = append(p.path, token)
	v, err := p.value()
	p.path = p.path[:len(p.path)-1]
	return v, err
}

func (p *parser) array() (*Value, error) {
	v := &Value{Items: []*Value{}}
	for p.peek() != ']' {
		item, err := p.child(strconv.Itoa(len(v.Items)))
		if err != nil {
			return nil, err
		}
		v.Items = append(v.Items, item)
	}
	p.take(1)
	return v, nil
}

func (p *parser) object() (*Value, error) {
	v, positions := &Value{Members: []Member{}}, map[string]int{}
	for p.peek() != '}' {
		key, literal := p.string()
		value, err := p.child(key)
		if err != nil {
			return nil, err
		}
		if i, repeated := positions[key]; !repeated {
			positions[key] = len(v.Members)
			v.Members = append(v.Members, Member{key, value, literal})
		} else if p.strict {
			return nil, fmt.Errorf("%s: the key %.100q occurs twice", pathOf(p.path), key)
		} else {
			v.Members[i].Value = value
		}
	}
	p.take(1)
	return v, nil
}
