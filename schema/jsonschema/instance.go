package jsonschema

import (
	"slices"
	"strconv"
	"strings"

	"odradek/schema"
)

// instance is a value to validate: its own token, followed by those of its items, or of its keys
// and values. It takes one allocation, and a sixth of the memory of a Value.
type instance []token

type token struct {
	text string // a string without its quotes and escapes, or else the literal
	size int32  // the length of the instance that begins here
	kind kinds
}

const tokenBytes = 24

// parseInstance parses well-formed JSON, and holds the memory of its tokens.
func parseInstance(m *meter, text string) instance {
	count := 0
	s := scanner{text}
	for literal := s.next(); literal != ""; literal = s.next() {
		if !isClosing(literal[0]) {
			count++
		}
	}
	m.hold(count * tokenBytes)
	tokens := make(instance, 0, count)
	open := make([]int, 0, 16)
	s = scanner{text}
	for literal := s.next(); literal != ""; literal = s.next() {
		if isClosing(literal[0]) {
			first := open[len(open)-1]
			open = open[:len(open)-1]
			tokens[first].size = int32(len(tokens) - first)
			continue
		}
		t := token{text: literal, size: 1, kind: kindOf(literal)}
		switch t.kind {
		case texts:
			t.text = unquote(literal)
		case arrays, objects:
			open = append(open, len(tokens))
		}
		tokens = append(tokens, t)
	}
	return tokens
}

func (x instance) kind() kinds  { return x[0].kind }
func (x instance) text() string { return x[0].text }

// child is an item of an array, or a member of an object.
type child struct {
	index int
	key   instance // nil for an item
	value instance
}

// name returns the child's part of a path.
func (c child) name() string {
	if c.key == nil {
		return strconv.Itoa(c.index)
	}
	return c.key.text()
}

func (x instance) children(yield func(child) bool) {
	var c child
	for rest := x[1:]; len(rest) > 0; c.index++ {
		if x.kind() == objects {
			c.key = rest[:1]
			rest = rest[1:]
		}
		c.value = rest[:rest[0].size]
		rest = rest[len(c.value):]
		if !yield(c) {
			return
		}
	}
}

func (x instance) count() (count int) {
	for range x.children {
		count++
	}
	return count
}

// get returns the value of an object's key, or nil.
func (x instance) get(key string) instance {
	for c := range x.children {
		if c.key.text() == key {
			return c.value
		}
	}
	return nil
}

// appendCanonical appends JSON that is the same for two values if and only if they are equal.
func (x instance) appendCanonical(dst []byte) []byte {
	switch x.kind() {
	case texts:
		return appendQuoted(dst, x.text())
	case integers, fractions:
		return append(dst, parseNumber(x.text()).canonical().String()...)
	case arrays:
		dst = append(dst, '[')
		for c := range x.children {
			if c.index > 0 {
				dst = append(dst, ',')
			}
			dst = c.value.appendCanonical(dst)
		}
		return append(dst, ']')
	case objects:
		dst = append(dst, '{')
		for i, key := range x.sortedKeys(nil) {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendQuoted(dst, x[key].text)
			value := x[key+1:]
			dst = value[:value[0].size].appendCanonical(append(dst, ':'))
		}
		return append(dst, '}')
	}
	return append(dst, x.text()...)
}

// sortedKeys returns the positions of an object's keys, in a buffer that can be nil.
func (x instance) sortedKeys(buffer []int32) []int32 {
	keys := buffer[:0]
	for i := int32(1); i < x[0].size; i += 1 + x[i+1].size {
		keys = append(keys, i)
	}
	slices.SortFunc(keys, func(a, b int32) int { return strings.Compare(x[a].text, x[b].text) })
	return keys
}

// path leads from a document to one of its values.
type path []child

func (p path) String() string {
	tokens := make([]string, len(p))
	for i, c := range p {
		tokens[i] = c.name()
	}
	return pathOf(tokens)
}

// parseDocument parses a record, and aborts if it is malformed, ambiguous or beyond a limit.
func parseDocument(m *meter, text []byte) instance {
	if len(text) > schema.DecodedBytesMax {
		abortf("the JSON document has %d bytes; the limit is %d", len(text), schema.DecodedBytesMax)
	}
	if err := checkJSON(text); err != nil {
		panic(abort{err})
	}
	x := parseInstance(m, string(text))
	x.checkLimits(make(path, 0, 8))
	return x
}

func (x instance) checkLimits(at path) {
	switch x.kind() {
	case integers, fractions:
		_, exponent := exponentOf(x.text())
		if len(x.text()) > numberMax || max(exponent, -exponent) > numberMax {
			abortf("%s: the length or the exponent of the number exceeds %d", at.String(), numberMax)
		}
	case objects:
		keys := x.sortedKeys(make([]int32, 0, 32))
		for i := 1; i < len(keys); i++ {
			if key := x[keys[i]].text; key == x[keys[i-1]].text {
				abortf("%s: the key %.100q occurs twice", at.String(), key)
			}
		}
		fallthrough
	case arrays:
		if len(at) == schema.NestingMax {
			abortf("the JSON is nested more than %d deep", schema.NestingMax)
		}
		at = slices.Grow(at, 1)
		for c := range x.children {
			c.value.checkLimits(append(at, c))
		}
	}
}
