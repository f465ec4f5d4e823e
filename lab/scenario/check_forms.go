package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/base/lexer"
)

// ErrTooLong means that a scenario exceeds TimeMax.
var ErrTooLong = errors.New("a scenario lasts at most 1 hour of simulated time")

var within = Field{Name: "within", Type: Duration(time.Microsecond, TimeMax), Default: "1m",
	Summary: "after this time, the scenario stops and fails"}

func checkStatements() []*Form {
	as := func(what string) Field {
		return Field{Name: "as", Type: Identifier, Summary: "makes " + what + " a measure of this name"}
	}
	return []*Form{{
		Name: "wait", Example: "wait leader orders-0 != broker-1 within=30s",
		Summary: "Lets time pass, for a duration or until a condition holds.",
		Args:    []Field{{Name: "duration", Type: Duration(0, TimeMax), Optional: true}},
		Options: []Field{within, as("its duration")},
		syntax:  "DURATION | CONDITION [within=DURATION]", parse: (*parser).parseWait,
		Check: declareMeasure,
	}, {
		Name: "expect", Example: "expect isr orders-0 == 1,2,3",
		Summary: "Checks a condition now. If it does not hold, the scenario continues, but fails.",
		Options: []Field{{Name: "fails-under", Type: Type{"VARIANT", parseVariant}, Repeated: true,
			Summary: "under these variants, expect that the condition is false"}},
		syntax: "CONDITION", parse: (*parser).parseExpect,
	}, {
		Name: "show", Example: "show orders-0",
		Summary: "Adds a table to the story: of a topic, a partition, a group, a transactional ID, " +
			"nodes, quorum, messages or traffic. Given a condition or its left side, it adds the value.",
		Args:    []Field{{Name: "subject", Type: Declared("subject", (*Scope).subjects)}},
		Options: []Field{as("the value")},
		syntax:  "SUBJECT", parse: (*parser).parseShow,
		Check: declareMeasure,
	}, {
		Name: "say", Example: `say "The leader is now alone."`,
		Summary: "Adds a line of your own to the story.",
		Args:    []Field{{Name: "text", Type: Text}},
		syntax:  "TEXT", parse: (*parser).parseSay,
	}, {
		Name: "let", Example: "let old=controller",
		Summary: "Gives a name to the node that has a role now, for use in later targets and conditions.",
		Args:    []Field{{Name: "name", Type: Identifier}, {Name: "target", Type: nodeTarget}},
		syntax:  "NAME=NODE", parse: (*parser).parseLet,
	}}
}

func (p *parser) parseWait(s *Statement, words []lexer.Word) error {
	if len(words) > 0 && isBare(words[0]) && (words[0].Value == "until" || words[0].Value == "for") {
		words = words[1:]
	}
	if len(words) == 0 {
		return usageError(s, "the duration or condition is missing")
	}
	if words[0].Key == "" && strings.IndexAny(words[0].Value, "0123456789.-") == 0 {
		return p.parseFixedWait(s, words)
	}
	return p.parseCheck(s, joinKeywords(s.Form, words))
}

// parseCheck reads a statement's options and its condition.
func (p *parser) parseCheck(s *Statement, words []lexer.Word) error {
	condition, err := p.takeOptions(s, words)
	if err != nil {
		return err
	}
	s.Condition, err = p.parseCondition(s.Line, condition)
	return err
}

// takeOptions reads a statement's own options, and returns the other words.
func (p *parser) takeOptions(s *Statement, words []lexer.Word) (rest []lexer.Word, err error) {
	for _, w := range words {
		if _, isOwn := findField(s.Form.Options, w.Key); !isOwn || w.Key == "" {
			rest = append(rest, w)
		} else if err := p.parseOption(s, w); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

func (p *parser) parseFixedWait(s *Statement, words []lexer.Word) error {
	if err := p.parseFields(s, words); err != nil {
		return err
	}
	if s.Has(within.Name) {
		return errors.New("within= applies only to a condition")
	}
	p.scope.waited += s.Duration("duration")
	if p.scope.waited > TimeMax {
		return ErrTooLong
	}
	return nil
}

func (p *parser) parseExpect(s *Statement, words []lexer.Word) error {
	if hasOption(words, within.Name) {
		return errors.New("it checks at once; use wait for within=")
	}
	return p.parseCheck(s, words)
}

func parseVariant(text string, scope *Scope) (string, error) {
	if strings.Contains(text, "+") {
		return "", errors.New("name single variants, separated by commas")
	}
	_, err := findProtocol(text, scope.variants)
	return text, err
}

// subjects returns what show has a table for.
func (c *Scope) subjects() []string {
	return slices.Concat([]string{"nodes", "quorum", "messages", "traffic"}, sortedKeys(c.Topics),
		c.partitionNames(), c.Groups(), c.TransactionalIDs())
}

func (p *parser) parseShow(s *Statement, words []lexer.Word) (err error) {
	if words, err = p.takeOptions(s, words); err != nil {
		return err
	}
	if slices.ContainsFunc(words, isOperator) || (len(words) > 1 && words[0].Value == "not") {
		s.Condition, err = p.parseCondition(s.Line, words)
		return err
	}
	_, notCondition := findForm("condition", join(words), Conditions())
	isTable := notCondition != nil || slices.Contains(p.scope.subjects(), join(words))
	if len(words) <= 1 && isTable {
		return p.parseFields(s, words)
	}
	s.Condition, err = p.parseSubject(s.Line, words)
	return err
}

// declareMeasure adds a statement's measure to the scope. Several lines may contribute to one.
func declareMeasure(s *Statement, scope *Scope) error {
	const measuresMax = 20
	if !s.Has("as") {
		return nil
	}
	m := Measure{Name: s.Get("as"), Kind: Time}
	if s.Name == "show" && s.Condition == nil {
		return errors.New("a table is no measure; show one value, as in show log-end PARTITION as=end")
	}
	if s.Name == "show" {
		m.Kind = s.Condition.ShownKind()
	}
	i := slices.IndexFunc(scope.Measures, func(other Measure) bool { return other.Name == m.Name })
	switch {
	case m.Kind.isList():
		return fmt.Errorf("a list is no measure; show count %s, or compare it", s.Condition.Subject.Text)
	case m.Kind == Word:
		return fmt.Errorf("a name is no measure; compare it, as in show %s",
			s.Condition.Subject.Form.Example)
	case i >= 0 && scope.Measures[i] != m:
		return fmt.Errorf("the measure %s already has another unit", m.Name)
	case i < 0 && len(scope.Measures) == measuresMax:
		return fmt.Errorf("a scenario has at most %d measures of its own", measuresMax)
	case i < 0:
		scope.Measures = append(scope.Measures, m)
	}
	return nil
}

func (p *parser) parseSay(s *Statement, words []lexer.Word) error {
	if len(words) > 1 || (len(words) == 1 && words[0].Key != "") {
		words = []lexer.Word{{Value: join(words), Quoted: true}}
	}
	return p.parseFields(s, words)
}

func (p *parser) parseLet(s *Statement, words []lexer.Word) error {
	const aliasesMax = 100
	if len(words) != 1 || words[0].Key == "" {
		return errors.New("expected NAME=NODE without spaces, such as old=controller")
	}
	name := words[0].Key
	if err := p.parseArgs(s, []lexer.Word{{Value: name}, {Value: words[0].Value}}); err != nil {
		return err
	}
	if p.repeating {
		return nil // the first round has declared the name
	}
	if p.scope.isTaken(name) {
		return errTaken(name)
	}
	if len(p.scope.aliases) == aliasesMax {
		return errors.New("the scenario has too many names")
	}
	p.scope.aliases = append(p.scope.aliases, name)
	return nil
}
