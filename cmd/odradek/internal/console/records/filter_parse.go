package records

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A filter selects records by the fields of their JSON keys, values and headers.
//
//	filter    = all { "or" all }
//	all       = condition { "and" condition }
//	condition = "not" condition | "(" filter ")" | path "exists" | path operator literal
//	path      = ( "key" | "value" | "headers" ) { "." name | "[" ( string | index | "*" ) "]" }
//	operator  = "=" | "==" | "!=" | "<" | "<=" | ">" | ">=" | "contains"
//
// gjson reads the JSON. Its query syntax is not exposed, because it has no syntax errors. A filter
// must never convert a number to floating point, which would make different IDs equal.

// filterCharactersMax bounds the parser's recursion and the work per record.
const filterCharactersMax = 500

// fieldFilter reports whether a record matches. It is not safe for concurrent use.
type fieldFilter func(*kgo.Record) bool

func token(pattern string) *regexp.Regexp { return regexp.MustCompile(`^(?i:` + pattern + `)`) }

var (
	orToken       = token(`or\b|\|\|`)
	andToken      = token(`and\b|&&`)
	notToken      = token(`not\b`)
	operatorToken = token(`[=<>]=?|!=|contains\b|exists\b`)
	nameToken     = token(`[\pL\pM\pN_@$-]+`)
	wordToken     = token(`[\pL\pM\pN_@$.:/+-]+`)
	stringToken   = token(`"(?:[^"\\]|\\.)*"|'[^']*'`)
	indexToken    = token(`\d{1,9}\b`)
	// fieldWord and numberWord match unquoted words that are unlikely to be meant as text.
	fieldWord  = token(`(?:key|value|headers)\.`)
	numberWord = token(`[+-]?(?:\d+\.?\d*|\.\d+)$`)
)

// filterParser keeps the first error. After an error, no input is left.
type filterParser struct {
	rest string
	err  error
}

// parseFieldFilter compiles a filter. It returns nil for blank text.
func parseFieldFilter(text string) (fieldFilter, error) {
	if utf8.RuneCountInString(text) > filterCharactersMax {
		return nil, fmt.Errorf("it is longer than %d characters", filterCharactersMax)
	}
	p := &filterParser{rest: strings.TrimSpace(text)}
	if p.rest == "" {
		return nil, nil
	}
	f := p.disjunction()
	if p.rest != "" {
		p.expected(`"and" or "or" (text with spaces or punctuation needs quotes)`)
	}
	if p.err != nil {
		return nil, p.err
	}
	return f, nil
}

func (p *filterParser) disjunction() fieldFilter {
	left := p.conjunction()
	if p.take(orToken) == "" {
		return left
	}
	right := p.disjunction()
	return func(r *kgo.Record) bool { return left(r) || right(r) }
}

func (p *filterParser) conjunction() fieldFilter {
	left := p.condition()
	if p.take(andToken) == "" {
		return left
	}
	right := p.conjunction()
	return func(r *kgo.Record) bool { return left(r) && right(r) }
}

func (p *filterParser) condition() fieldFilter {
	if p.take(notToken) != "" {
		inner := p.condition()
		return func(r *kgo.Record) bool { return !inner(r) }
	}
	if p.skip("(") {
		inner := p.disjunction()
		p.require(")")
		return inner
	}
	path := p.path()
	switch operator := strings.ToLower(p.take(operatorToken)); operator {
	case "":
		p.expected("=, !=, <, <=, >, >=, contains or exists")
		return nil
	case "exists":
		return path.exists
	default:
		return comparison(path, operator, p.literal(operator))
	}
}

func (p *filterParser) path() (out fieldPath) {
	name := nameToken.FindString(p.rest)
	out.root = strings.ToLower(name)
	const field = "a field that starts with key, value or headers"
	switch out.root {
	case "key", "value", "headers":
	case "partition", "offset", "time", "timestamp":
		p.expected(field + ` (for the record's own ` + out.root + `, use "Partition" and "Start at")`)
	case "header":
		p.expected(field + ", such as headers.source")
	case "", "$":
		p.expected(field + ", such as value.status")
	default:
		p.expected(field + ", such as value." + name)
	}
	p.skip(name)
	for {
		switch {
		case p.skip("."):
			out.steps = append(out.steps, p.member())
		case p.skip("["):
			out.steps = append(out.steps, p.subscript())
			p.require("]")
		default:
			if out.root == "headers" && len(out.steps) == 0 {
				p.expected("a header's name, as in headers.source")
			}
			return out
		}
	}
}

func (p *filterParser) member() pathStep {
	if name, ok := p.quoted(); ok {
		return pathStep{name: name, index: noIndex}
	}
	name := p.take(nameToken)
	if name == "" {
		p.expected("a field name")
	}
	return unquotedStep(name)
}

func (p *filterParser) subscript() pathStep {
	if name, ok := p.quoted(); ok {
		return pathStep{name: name, index: noIndex}
	}
	if p.skip("*") {
		return pathStep{all: true}
	}
	digits := p.take(indexToken)
	if digits == "" {
		p.expected("an index from 0, * or a name in quotes")
	}
	return unquotedStep(digits)
}

func unquotedStep(name string) pathStep {
	if index, err := strconv.Atoi(name); err == nil && index >= 0 {
		return pathStep{name: name, index: index}
	}
	return pathStep{name: name, index: noIndex}
}

func (p *filterParser) literal(operator string) literal {
	if text, ok := p.quoted(); ok {
		return literal{text: text, quoted: true, number: parseNumber(text)}
	}
	word := wordToken.FindString(p.rest)
	l := literal{text: word, number: parseNumber(word)}
	switch {
	case l.number != nil:
	case fieldWord.MatchString(word):
		p.expected("a number or text in quotes (two fields cannot be compared)")
	case word == "", strings.ContainsAny(operator, "<>"),
		numberWord.MatchString(word) && operator != "contains":
		p.expected(`a number such as 0.5, or text in straight quotes such as "paid"`)
	}
	p.skip(word)
	return l
}

// quoted reads a JSON string, or text in single quotes, which has no escapes.
func (p *filterParser) quoted() (text string, ok bool) {
	raw := stringToken.FindString(p.rest)
	switch {
	case raw == "":
		if strings.IndexAny(p.rest, `"'`) == 0 {
			p.expected("a closing quote")
		}
		return "", false
	case raw[0] == '\'':
		text = raw[1 : len(raw)-1]
	case json.Unmarshal([]byte(raw), &text) != nil:
		p.expected(`a JSON string, in which a backslash is written \\`)
	}
	p.skip(raw)
	return text, true
}

// take consumes and returns a token, or returns "" if the input continues differently.
func (p *filterParser) take(token *regexp.Regexp) string {
	text := token.FindString(p.rest)
	p.skip(text)
	return text
}

// skip consumes text and the white space after it, if the input continues with text.
func (p *filterParser) skip(text string) bool {
	rest, found := strings.CutPrefix(p.rest, text)
	p.rest = strings.TrimLeftFunc(rest, unicode.IsSpace)
	return found
}

func (p *filterParser) require(text string) {
	if !p.skip(text) {
		p.expected(strconv.Quote(text))
	}
}

func (p *filterParser) expected(what string) {
	switch {
	case p.err != nil:
	case p.rest == "":
		p.err = fmt.Errorf("at the end, expected %s", what)
	default:
		p.err = fmt.Errorf("at %#.30q, expected %s", p.rest, what)
	}
	p.rest = ""
}
