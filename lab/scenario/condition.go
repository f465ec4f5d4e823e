package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/lexer"
)

// Condition compares something in the cluster or its clients with a value.
type Condition struct {
	Subject *Statement
	// Counts is set if the number of the subject's elements is compared.
	Counts bool
	// Operator is empty if a show statement has only the left side.
	Operator string
	Expected Value
}

var (
	comparisons = []string{"==", "!=", "<", "<=", ">", ">="}
	memberships = []string{"contains", "lacks"}
)

func (k Kind) isList() bool { return k == Sequence || k == Set }

func (k Kind) operators() []string {
	switch {
	case k == Number || k == Time:
		return comparisons
	case k.isList():
		return slices.Concat(comparisons[:2], memberships)
	}
	return comparisons[:2]
}

func isOperator(w lexer.Word) bool {
	return isBare(w) && slices.Contains(slices.Concat(comparisons, memberships), w.Value)
}

func (c *Condition) kind() Kind {
	if c.Counts {
		return Number
	}
	return c.Subject.Form.Yields
}

// ShownKind returns the kind of the value that a show statement gives for the condition.
func (c *Condition) ShownKind() Kind {
	if c.Operator != "" {
		return Truth
	}
	return c.kind()
}

// SubjectText returns the left side of the condition.
func (c *Condition) SubjectText() string {
	if c.Counts {
		return "count " + c.Subject.Text
	}
	return c.Subject.Text
}

// ComparesNodes reports whether the expected values are targets, which the player must resolve.
func (c *Condition) ComparesNodes() bool {
	return !c.Counts && c.Subject.Form.Values.Name == nodeTarget.Name
}

func (p *parser) parseCondition(line int, words []lexer.Word) (*Condition, error) {
	at := slices.IndexFunc(words, isOperator)
	if at < 0 {
		return p.parseTruth(line, words)
	}
	c, err := p.parseSubject(line, words[:at])
	if err != nil {
		return nil, err
	}
	c.Operator = words[at].Value
	if allowed := c.kind().operators(); !slices.Contains(allowed, c.Operator) {
		err := fmt.Errorf("%s takes the operators %s", c.Subject.Name, strings.Join(allowed, " "))
		if c.kind().isList() {
			err = fmt.Errorf("%w; for its size, write count %s", err, c.Subject.Text)
		}
		return nil, err
	}
	return c, p.parseExpected(c, words[at+1:])
}

// parseTruth reads a condition without an operator.
func (p *parser) parseTruth(line int, words []lexer.Word) (*Condition, error) {
	words, negated := cutKeyword(words, "not")
	c, err := p.parseSubject(line, words)
	if err == nil && c.kind() == Truth {
		c.Operator = "=="
		c.Expected = TruthValue(!negated)
		return c, nil
	}
	if err == nil || strings.ContainsAny(join(words), "=<>") {
		err = errors.New("expected an operator with spaces around it and a value, as in lost == 0")
	}
	return nil, err
}

// parseSubject reads the left side of a condition.
func (p *parser) parseSubject(line int, words []lexer.Word) (*Condition, error) {
	words, counts := cutKeyword(words, "count")
	if len(words) == 0 {
		return nil, errors.New("expected a condition, such as lost == 0")
	}
	form, err := findForm("condition", join(words[:1]), Conditions())
	if err != nil {
		return nil, err
	}
	if counts && !form.Yields.isList() {
		return nil, fmt.Errorf("count applies to a list, which %s is not", form.Name)
	}
	subject, err := p.statement(form, line, words[1:])
	return &Condition{Subject: subject, Counts: counts}, err
}

func cutKeyword(words []lexer.Word, keyword string) (rest []lexer.Word, found bool) {
	if len(words) > 0 && isBare(words[0]) && words[0].Value == keyword {
		return words[1:], true
	}
	return words, false
}

func (p *parser) parseExpected(c *Condition, words []lexer.Word) error {
	if slices.ContainsFunc(words, isOperator) {
		return errors.New("a line has one condition")
	}
	if join(words) == "none" {
		if c.Counts || c.kind() == Truth || !slices.Contains(comparisons[:2], c.Operator) {
			return fmt.Errorf("%s none has no meaning here", c.Operator)
		}
		return nil
	}
	for _, w := range words {
		if w.Key != "" {
			return fmt.Errorf("unexpected option %.60q after the operator", w.Key)
		}
		for _, text := range elements(w) {
			if err := c.checkRecord(text); err != nil && !w.Quoted {
				return err
			}
			value, err := c.valueType().Parse(text, p.scope)
			if err != nil {
				return err
			}
			c.Expected = append(c.Expected, value)
		}
	}
	if len(c.Expected) == 0 || (len(c.Expected) > 1 && !c.kind().isList()) {
		return fmt.Errorf("expected one value after %s", c.Operator)
	}
	return nil
}

// checkRecord rejects an unquoted word that is probably not meant as a record's value. No record
// would match it, so lacks and != would always hold.
func (c *Condition) checkRecord(text string) error {
	switch {
	case c.kind() != Sequence:
		return nil
	case slices.Contains([]string{"on", "for", "within", "and", "or"}, text):
		return fmt.Errorf("unexpected %s among the values; if it is a value, write %[1]q", text)
	case strings.Contains(text, ":") && c.Subject.Name != "records":
		return fmt.Errorf("%s has values without their keys; if %.40s is a value, put it in quotes",
			c.Subject.Name, text)
	}
	return nil
}

func (c *Condition) valueType() Type {
	switch {
	case c.kind() == Number:
		return Integer(0, math.MaxInt32)
	case c.kind() == Time:
		return Duration(0, TimeMax)
	case c.kind() == Truth:
		return Boolean
	case c.Subject.Form.Values.Parse == nil:
		return Text
	}
	return c.Subject.Form.Values
}

// Holds compares a value with the expected one. A missing node or number satisfies only "== none",
// so that "leader != broker-1" means that another broker leads.
func (c *Condition) Holds(actual Value) bool {
	kind := c.kind()
	ordered := kind == Number || kind == Time
	found := func(element string) bool { return slices.Contains(actual, element) }
	switch {
	case len(c.Expected) == 0:
		return (len(actual) == 0) == (c.Operator == "==")
	case len(actual) == 0 && (ordered || (kind == Word && c.ComparesNodes())):
		return false
	case c.Operator == "contains":
		return len(slices.DeleteFunc(slices.Clone(c.Expected), found)) == 0
	case c.Operator == "lacks":
		return !slices.ContainsFunc(c.Expected, found)
	case ordered:
		return c.accepts(cmp.Compare(magnitude(kind, actual), magnitude(kind, c.Expected)))
	case kind == Set:
		return c.accepts(slices.Compare(asSet(actual), asSet(c.Expected)))
	}
	return c.accepts(slices.Compare(actual, c.Expected))
}

// accepts reports whether the operator accepts the result of a three-way comparison.
func (c *Condition) accepts(order int) bool {
	switch c.Operator {
	case "==":
		return order == 0
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	case ">=":
		return order >= 0
	}
	return order != 0
}

func magnitude(kind Kind, v Value) int64 {
	if kind == Time {
		d, _ := time.ParseDuration(v[0]) // a Value is canonical
		return int64(d)
	}
	n, _ := strconv.ParseInt(v[0], 10, 64) // a Value is canonical
	return n
}

func asSet(v Value) []string { return slices.Compact(slices.Sorted(slices.Values(v))) }
