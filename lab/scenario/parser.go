package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/core/base/lexer"
	"odradek/lab/protocols"
)

// syntax also accepts the no-break spaces of text that was copied from a web page.
var syntax = lexer.Syntax{Spaces: " \t\u00a0", Assign: "=", Comment: "#"}

// parser adds lines to a file.
type parser struct {
	file      *File
	scope     *Scope
	overrides []*override
	// params has the names of all parameters, including those of later lines.
	params []string
	// hasNodes is set if any line is a nodes statement.
	hasNodes bool
	// repeating is set while unroll adds lines again.
	repeating bool
}

func newParser(f *File) (*parser, error) {
	p := &parser{file: f, scope: f.Scope}
	for line := range strings.SplitSeq(f.Text, "\n") {
		words, _ := split(line) // addLine reports the error
		if len(words) == 0 {
			continue
		}
		switch strings.ToLower(words[0].Value) {
		case "nodes":
			p.hasNodes = true
		case "param":
			for _, w := range words[1:] {
				p.params = append(p.params, w.Key)
			}
		}
	}
	return p, p.readOverrides()
}

func (p *parser) addDefaults() error {
	lines := []string{
		"latency 1ms", "bandwidth " + unlimited, "packet-loss 0", "disk sync=1ms writeback=30s",
		"variant " + protocols.Default,
	}
	if !p.hasNodes {
		lines = append(lines, "nodes 3")
	}
	for _, line := range lines {
		if err := p.addLine(0, line); err != nil {
			return err
		}
	}
	p.file.Defaults = p.file.Statements
	p.file.Statements = nil
	return nil
}

func (p *parser) addLine(number int, line string) error {
	words, err := split(line)
	if err != nil || len(words) == 0 {
		return err
	}
	if len(p.file.Statements) == StatementsMax {
		return fmt.Errorf("a scenario has at most %d statements", StatementsMax)
	}
	if err := p.substitute(words); err != nil {
		return err
	}
	form, err := findStatement(words[0])
	if err != nil {
		return err
	}
	if err := p.checkOrder(form); err != nil {
		return err
	}
	words, applied := p.applyOverrides(form, words[1:])
	s, err := p.statement(form, number, words)
	if err != nil && len(applied) > 0 {
		return fmt.Errorf("%s, with the override %.200s: %w", form.Name, strings.Join(applied, " "), err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", form.Name, err)
	}
	p.file.Statements = append(p.file.Statements, s)
	if s.Name == "repeat" {
		return p.unroll(s)
	}
	return nil
}

// split returns the words of a line. An operator is an argument, although it may contain "=".
func split(line string) ([]lexer.Word, error) {
	if len(line) > LineBytesMax {
		return nil, errLineTooLong
	}
	words, err := syntax.Split(line)
	for i, w := range words {
		switch text := w.Key + "=" + w.Value; {
		case !utf8.ValidString(text):
			return nil, errors.New("the line is not UTF-8 text")
		case !w.Quoted && w.Key != "" && slices.Contains(comparisons, text):
			words[i] = lexer.Word{Value: text}
		case !w.Quoted && strayQuote.MatchString(w.Value):
			return nil, fmt.Errorf(`misplaced quote in %.60s; put straight double quotes around a whole `+
				`value, as in "two words"`, w.Value)
		}
	}
	return words, err
}

var (
	errLineTooLong = fmt.Errorf("a line has at most %d bytes", LineBytesMax)
	strayQuote     = regexp.MustCompile(`^['‘“„]|"`)
	reference      = regexp.MustCompile(`\$(\{[^}]*\}|\w+(-[A-Za-z]\w*)*)`)
)

// substitute replaces the parameters in unquoted words. A value never becomes several words.
func (p *parser) substitute(words []lexer.Word) (err error) {
	size := 0
	replace := func(text string) string {
		name := strings.Trim(text, "${}")
		value, ok := p.scope.params[name]
		if !ok {
			err = Unknown("parameter", name, sortedKeys(p.scope.params))
		}
		if o := p.findOverride(name); o != nil {
			o.used = true
		}
		size += len(value)
		if size > LineBytesMax {
			err = errLineTooLong
			return ""
		}
		return value
	}
	for i, w := range words {
		if !w.Quoted {
			words[i].Value = reference.ReplaceAllStringFunc(w.Value, replace)
		}
	}
	return err
}

// synonyms has the statements for words that users are likely to try.
var synonyms = map[string]string{
	"assert": "expect", "check": "expect", "sleep": "wait", "crash": "kill", "start": "restart",
	"resume": "heal", "mend": "heal", "reconnect": "heal", "partition": "isolate", "print": "show",
	"echo": "say", "brokers": "nodes", "cluster": "nodes", "config": "set", "expire": "pause",
	"shutdown": "stop", "create": "topic", "deliver": "step", "//": "# for a comment",
	"loop": "do", "end": "repeat", "loss": "packet-loss", "chaos": "random-faults",
}

func findStatement(first lexer.Word) (*Form, error) {
	if first.Key != "" {
		return nil, fmt.Errorf("expected a statement, such as set or param, before %.60s=", first.Key)
	}
	form, err := findForm("statement", first.Value, Statements())
	if synonym := synonyms[first.Value]; err != nil && synonym != "" {
		return nil, fmt.Errorf("unknown statement %q; did you mean %s?", first.Value, synonym)
	}
	return form, err
}

func findForm(noun, name string, forms []*Form) (*Form, error) {
	var names []string
	for _, form := range forms {
		if strings.EqualFold(form.Name, name) {
			return form, nil
		}
		names = append(names, form.Name)
	}
	return nil, Unknown(noun, name, names)
}

// checkOrder keeps the declarations ahead of the statements that need a running cluster.
func (p *parser) checkOrder(form *Form) error {
	switch {
	case form.declaration && p.scope.started:
		return fmt.Errorf("%s must come before the first topic, client or step", form.Name)
	case form.declaration || slices.Contains(speedStatements, form.Name):
		return nil
	case len(p.scope.Nodes) == 0:
		return fmt.Errorf("%s must come after nodes", form.Name)
	}
	p.scope.started = true
	if !slices.Contains([]string{"topic", "producer", "consumer", "say", "let"}, form.Name) {
		p.scope.acting = true
	}
	return nil
}

// statement validates the words after a form's name.
func (p *parser) statement(form *Form, line int, words []lexer.Word) (*Statement, error) {
	s := &Statement{
		Form: form, Name: form.Name, Line: line,
		Text:   strings.TrimSpace(form.Name + " " + join(words)),
		values: map[string][]string{}, quoted: map[string][]bool{},
	}
	parse := form.parse
	if parse == nil {
		parse = (*parser).parseFields
	}
	if err := parse(p, s, words); err != nil {
		return nil, err
	}
	if form.Check == nil {
		return s, nil
	}
	return s, form.Check(s, p.scope)
}

func join(words []lexer.Word) string {
	texts := make([]string, len(words))
	for i, w := range words {
		texts[i] = w.Value
		if w.Quoted {
			texts[i] = strconv.Quote(w.Value)
		}
		if w.Key != "" {
			texts[i] = w.Key + "=" + texts[i]
		}
	}
	return strings.Join(texts, " ")
}

// isBare reports whether a word is neither an option nor quoted, so that it can be a keyword.
func isBare(w lexer.Word) bool { return w.Key == "" && !w.Quoted }
