package jsonschema

import (
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	// nestingMax bounds the nesting of a schema. It is the limit of Confluent's JSON parser.
	nestingMax = 1000
	// searchedMax is the size up to which an object is searched linearly.
	searchedMax = 16

	valueBytes  = 112 + 16 + 16 // a Value, its boxed scalar and its place in a list
	memberBytes = 64
)

// Value is a JSON value that keeps the order of keys and the spelling of numbers. Do not modify it.
type Value struct {
	// Scalar is a bool, a string or a json.Number. It is nil for null, objects and arrays.
	Scalar any
	// Members is not nil for an object, and Items is not nil for an array.
	Members []Member
	Items   []*Value
	// Ref is the target of a subschema's $ref, if that is in the schema or its imports.
	Ref *Value

	literal   string // of a scalar
	parent    *Value
	position  int            // in the parent
	positions map[string]int // of the members, if there are more than searchedMax
}

// Member is a key of an object and its value.
type Member struct {
	Key   string
	Value *Value

	literal string // of the key
}

// Get returns the value of a key, or nil. The receiver can be nil.
func (v *Value) Get(key string) *Value {
	if v == nil {
		return nil
	}
	if v.positions != nil {
		if i, found := v.positions[key]; found {
			return v.Members[i].Value
		}
		return nil
	}
	for _, m := range v.Members {
		if m.Key == key {
			return m.Value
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

func (v *Value) isTrue() bool { return v != nil && v.Scalar == true }

// add appends a member with a new key.
func (v *Value) add(m *meter, member Member) {
	m.hold(memberBytes)
	v.Members = append(v.Members, member)
	if len(v.Members) <= searchedMax {
		return
	}
	if v.positions == nil {
		v.positions = map[string]int{}
	}
	for i := len(v.positions); i < len(v.Members); i++ {
		m.hold(entryBytes)
		v.positions[v.Members[i].Key] = i
	}
}

// MarshalJSON returns the value as compact JSON.
func (v *Value) MarshalJSON() ([]byte, error) { return v.append(nil, compact), nil }

// form is a set of options for printing a Value.
type form int

const (
	compact       form = 0
	javaNumbers   form = 1 // as Confluent's registry prints them
	sortedMembers form = 2
)

func (v *Value) append(dst []byte, f form) []byte {
	switch {
	case v.Members != nil:
		members := v.Members
		if f&sortedMembers != 0 {
			members = slices.SortedStableFunc(slices.Values(members),
				func(a, b Member) int { return strings.Compare(a.Key, b.Key) })
		}
		dst = append(dst, '{')
		for i, m := range members {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendString(dst, m.Key, m.literal)
			dst = m.Value.append(append(dst, ':'), f)
		}
		return append(dst, '}')
	case v.Items != nil:
		dst = append(dst, '[')
		for i, item := range v.Items {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = item.append(dst, f)
		}
		return append(dst, ']')
	case v.literal[0] == '"':
		return appendString(dst, v.Text(), v.literal)
	}
	if _, isNumber := v.Scalar.(json.Number); isNumber && f&javaNumbers != 0 {
		return append(dst, parseNumber(v.literal).String()...)
	}
	return append(dst, v.literal...)
}

// surrogates matches each escape. Its group is an unpaired surrogate.
var surrogates = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]|(\\ud[89a-f])|\\.`)

// appendString keeps the literal if it has an unpaired surrogate, which s has lost.
func appendString(dst []byte, s, literal string) []byte {
	if strings.ContainsRune(s, utf8.RuneError) &&
		strings.Contains(surrogates.ReplaceAllString(literal, "$1"), `\`) {
		return append(dst, literal...)
	}
	return appendQuoted(dst, s)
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

// path returns the keys and indexes that lead from the document to v.
func (v *Value) path() (tokens []string) {
	for ; v.parent != nil; v = v.parent {
		if v.parent.Items != nil {
			tokens = append(tokens, strconv.Itoa(v.position))
		} else {
			tokens = append(tokens, v.parent.Members[v.position].Key)
		}
	}
	slices.Reverse(tokens)
	return tokens
}

// parseValue parses well-formed JSON. The last value of a repeated key counts.
func parseValue(m *meter, text string) *Value {
	m.hold(textBytes(text))
	p := valueParser{scanner{text}, m}
	v := &Value{}
	p.fill(v, p.next(), 0)
	return v
}

type valueParser struct {
	scanner
	*meter
}

// fill reads the value that begins with the literal.
func (p *valueParser) fill(v *Value, literal string, depth int) {
	if depth > nestingMax {
		abortf("the JSON is nested more than %d deep", nestingMax)
	}
	p.hold(valueBytes)
	v.literal = literal
	switch literal[0] {
	case '{':
		p.fillObject(v, depth)
	case '[':
		v.Items = []*Value{}
		for first := p.next(); first != "]"; first = p.next() {
			item := &Value{parent: v, position: len(v.Items)}
			v.Items = append(v.Items, item)
			p.fill(item, first, depth+1)
		}
	case '"':
		v.Scalar = p.string(literal)
	case 't', 'f':
		v.Scalar = literal == "true"
	case 'n':
	default:
		v.Scalar = json.Number(literal)
		n := parseNumber(literal)
		if len(n.digits) > numberMax || max(n.exponent, -n.exponent) > math.MaxInt32 {
			abortf("%s: the length or the exponent of the number is out of range", pathOf(v.path()))
		}
	}
}

func (p *valueParser) fillObject(v *Value, depth int) {
	v.Members = []Member{}
	for literal := p.next(); literal != "}"; literal = p.next() {
		key := p.string(literal)
		value := &Value{parent: v, position: len(v.Members)}
		if earlier := v.Get(key); earlier != nil {
			value.position = earlier.position
			v.Members[value.position].Value = value
		} else {
			v.add(p.meter, Member{key, value, literal})
		}
		p.fill(value, p.next(), depth+1)
	}
}

func (p *valueParser) string(literal string) string {
	text := unquote(literal)
	if len(text)+len(`""`) != len(literal) { // it is a copy
		p.hold(textBytes(text))
	}
	return text
}
