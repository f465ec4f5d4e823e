package protobuf

import (
	"maps"
	"slices"
	"strings"

	"odradek/schema"
)

// An outline is .proto source parsed into statements, without judging what they mean. The parser
// accepts the syntax of Square's Wire, with which Confluent's registry and Karapace read schemas.
// An outline is printed in one form, including the options that no compiler could interpret.

// statement is a declaration, or a whole file.
type statement struct {
	// Words are the tokens before the options or the body, such as [int32 id = 1].
	Words []string
	// Options are those in brackets, and Settings the option statements of the body.
	Options, Settings []statementOption
	Body              []*statement
	HasBody           bool
}

// statementOption is one assignment. A list of values is an assignment for each.
type statementOption struct{ Name, Value string }

// String returns the assignment as source.
func (o statementOption) String() string { return o.Name + " = " + o.Value }

// parseOutline returns the statement for a file.
func parseOutline(text string) (*statement, error) {
	tokens, err := scanTokens(text)
	if err != nil {
		return nil, err
	}
	p := outlineParser{tokens: append(tokens, "}")}
	file := &statement{}
	p.body(file, 0)
	if p.failed || len(p.tokens) > 0 {
		return nil, errSyntax
	}
	return file, nil
}

type outlineParser struct {
	tokens []string
	failed bool
}

// before reports whether parsing can continue with a token other than the given ones.
func (p *outlineParser) before(ends ...string) bool {
	p.require(len(p.tokens) > 0)
	return !p.failed && !slices.Contains(ends, p.tokens[0])
}

func (p *outlineParser) require(ok bool) { p.failed = p.failed || !ok }

// accept skips the next token if it is the given one.
func (p *outlineParser) accept(token string) bool {
	if p.before(token) || p.failed {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

// until returns the tokens before one of ends, of which there must be some.
func (p *outlineParser) until(ends ...string) (words []string) {
	for p.before(ends...) {
		words = append(words, p.tokens[0])
		p.tokens = p.tokens[1:]
	}
	p.require(len(words) > 0)
	return words
}

// body reads the statements up to and including a closing brace.
func (p *outlineParser) body(parent *statement, depth int) {
	p.require(depth <= schema.NestingMax)
	for p.before("}") {
		switch {
		case p.accept(";"):
		case p.accept("option"):
			parent.Settings = append(parent.Settings, p.option(depth)...)
			p.require(p.accept(";"))
		default:
			parent.Body = append(parent.Body, p.statement(depth))
		}
	}
	p.accept("}")
}

func (p *outlineParser) statement(depth int) *statement {
	s := &statement{Words: p.until(";", "[", "{", "}")}
	if p.accept("[") {
		for more := true; more; more = p.accept(",") {
			s.Options = append(s.Options, p.option(depth)...)
		}
		p.require(p.accept("]"))
	}
	if p.accept("{") {
		p.body(s, depth+1)
		s.HasBody = s.Words[0] != "rpc" || len(s.Settings)+len(s.Body) > 0
	} else {
		p.require(p.accept(";"))
	}
	return s
}

func (p *outlineParser) option(depth int) (options []statementOption) {
	name := p.name()
	p.require(p.accept("="))
	for _, value := range p.values(depth + 1) {
		options = append(options, statementOption{name, value})
	}
	return options
}

// optionNameBytesMax bounds the name of an option, which is printed for each of its values.
const optionNameBytesMax = 256

func (p *outlineParser) name() string {
	words := p.until("=", ":", ";", ",", "{", "}")
	for i := 1; i < len(words); i++ {
		p.require(isSymbol(words[i-1]) || isSymbol(words[i]))
	}
	name := strings.Join(words, "")
	p.require(len(name) <= optionNameBytesMax && !strings.Contains(name, `"`))
	return name
}

// values reads a value, or the elements of a list.
func (p *outlineParser) values(depth int) (values []string) {
	p.require(depth <= schema.NestingMax)
	switch {
	case p.accept("{"):
		return []string{p.literal(depth)}
	case p.accept("["):
		for p.before("]") {
			values = append(values, p.values(depth+1)...)
			p.accept(",")
		}
		p.accept("]")
	case p.before():
		p.require(!isSymbol(p.tokens[0]))
		values = []string{p.tokens[0]}
		p.tokens = p.tokens[1:]
	}
	return values
}

// literal reads the rest of a message literal, and returns it with sorted and unique keys.
func (p *outlineParser) literal(depth int) string {
	members := map[string][]string{}
	for p.before("}") {
		name := p.name()
		p.accept(":")
		members[name] = append(members[name], p.values(depth+1)...)
		if !p.accept(",") {
			p.accept(";")
		}
	}
	p.accept("}")
	var texts []string
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := strings.Join(members[name], ", ")
		if len(members[name]) != 1 {
			value = "[" + value + "]"
		}
		texts = append(texts, name+": "+value)
	}
	return "{" + strings.Join(texts, ", ") + "}"
}
