package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// The limit of one validation, in a meter's steps.
	stepsMin     = 2_000_000
	stepsPerByte = 32

	causesMax = 3
)

// errUndecided is wrapped by the error for a value that reaches a keyword that cannot be evaluated.
var errUndecided = errors.New("the document cannot be validated")

// validate checks a record.
func (g *graph) validate(document []byte, skipObsolete bool) error {
	var v validator
	var x instance
	steps := stepsMin + stepsPerByte*len(document)
	err := catchTimed(func() {
		v = validator{meter: &meter{steps: steps}, dynamic: g.dynamic, skipObsolete: skipObsolete}
		if g.circular {
			v.active = map[visit]bool{}
		}
		x = parseDocument(v.meter, document)
		v.apply(g.root, x, nil)
	})
	if err != nil || !v.failed {
		return err
	}
	v.steps = steps
	v.explaining = true
	_ = catch(func() { v.apply(g.root, x, nil) }) // the causes up to an abort are enough
	if len(v.causes) == 0 {
		return errors.New("$: the document does not match the schema, and is too large to locate why")
	}
	var texts []string
	for _, c := range v.causes {
		texts = append(texts, c.text)
	}
	return errors.New(strings.Join(texts, "; "))
}

// validator applies nodes to instances. It stops at the first failure, unless it is explaining.
type validator struct {
	*meter
	skipObsolete bool
	failed       bool
	buffer       []byte

	dynamic bool
	scope   []*resource    // those entered, outermost first; only if dynamic
	active  map[visit]bool // only in a circular graph

	explaining bool
	path       path
	// causes has the deepest first: of the alternatives of an anyOf, the one that was meant usually
	// fails deepest.
	causes []cause
}

type visit struct {
	node
	value *token
}

type cause struct {
	depth int
	text  string
}

func (v *validator) stopped() bool { return v.failed && !v.explaining }

// fail records a failure, and reports whether the caller must explain it.
func (v *validator) fail() bool {
	v.failed = true
	if len(v.causes) == causesMax && len(v.path) <= v.causes[causesMax-1].depth {
		return false
	}
	return v.explaining
}

func (v *validator) explain(format string, args ...any) {
	v.charge(32 * (1 + len(v.path)))
	text := fmt.Sprintf("%s: %.400s", v.path, fmt.Sprintf(format, args...))
	v.causes = append(v.causes, cause{len(v.path), text})
	slices.SortFunc(v.causes, func(a, b cause) int {
		return cmp.Or(b.depth-a.depth, strings.Compare(a.text, b.text))
	})
	v.causes = slices.Compact(v.causes)
	v.causes = v.causes[:min(len(v.causes), causesMax)]
}

// matches is like apply, but returns the result instead of recording it.
func (v *validator) matches(n node, x instance, evaluated marks) bool {
	failed, explaining := v.failed, v.explaining
	v.failed, v.explaining = false, false
	v.apply(n, x, evaluated)
	matched := !v.failed
	v.failed, v.explaining = failed, explaining
	return matched
}

// apply validates x against n, which can be nil. If x is valid, it marks the children that n has
// evaluated.
func (v *validator) apply(n node, x instance, evaluated marks) {
	if n == nil || v.stopped() {
		return
	}
	v.charge(1)
	if !v.allows(n, x) {
		return
	}
	if v.active != nil {
		// No draft defines a cycle. Generators write one for a base class that lists its subclasses,
		// where the second visit is meant to add nothing.
		here := visit{n, &x[0]}
		if v.active[here] {
			return
		}
		v.active[here] = true
		defer delete(v.active, here)
	}
	outer := len(v.scope)
	if v.dynamic && n.resource.dynamic != nil {
		v.scope = append(v.scope, n.resource)
	}
	v.descend()
	if evaluated == nil && n.UnevaluatedItems == nil && n.UnevaluatedProperties == nil {
		v.applyKeywords(n, x, nil)
	} else {
		v.applyMarking(n, x, evaluated)
	}
	v.ascend()
	v.scope = v.scope[:outer]
}

// allows checks type, enum and const.
func (v *validator) allows(n node, x instance) bool {
	switch {
	case n.Type == 0:
		if v.fail() {
			v.explain("the schema allows no value here")
		}
	case n.Type&x.kind() == 0:
		if v.fail() {
			v.explain("got %s, want %s", x.kind().widened(), n.Type)
		}
	case n.Enum != nil && !v.isListed(n.Enum, x):
		if v.fail() {
			v.explain("the value must be one of %s", n.Enum)
		}
	default:
		return true
	}
	return false
}

func (v *validator) isListed(s *valueSet, x instance) bool {
	return s.kinds&x.kind() != 0 && inSet(s.values, string(v.canonical(x)))
}

// canonical returns the canonical JSON of x, which is valid until the next call.
func (v *validator) canonical(x instance) []byte {
	v.buffer = x.appendCanonical(v.buffer[:0])
	v.charge(len(x) + len(v.buffer)/64)
	return v.buffer
}

func (v *validator) applyKeywords(n node, x instance, evaluated marks) {
	switch x.kind() {
	case integers, fractions:
		v.checkNumber(n, x.text())
	case texts:
		v.checkString(n, x.text())
	case arrays:
		v.checkArray(n, x, evaluated)
	case objects:
		v.checkObject(n, x, evaluated)
	}
	if v.stopped() {
		return
	}
	if n.remote != "" {
		abortf("%w: %w", errUndecided, unresolved(n.remote))
	}
	v.apply(n.Ref, x, evaluated)
	v.apply(v.dynamicTarget(n), x, evaluated)
	for i := 0; i < len(n.AllOf) && !v.stopped(); i++ {
		v.apply(n.AllOf[i], x, evaluated)
	}
	v.applyUnion(n.AnyOf, false, x, evaluated)
	v.applyUnion(n.OneOf, true, x, evaluated)
	if n.Not != nil && v.matches(n.Not, x, nil) && v.fail() {
		v.explain(`the value matches the schema's "not"`)
	}
	switch {
	case n.If == nil:
	case v.matches(n.If, x, evaluated):
		v.apply(n.Then, x, evaluated)
	default:
		v.apply(n.Else, x, evaluated)
	}
}

func (v *validator) dynamicTarget(n node) node {
	if n.anchor == "" {
		return n.DynamicRef
	}
	for _, r := range v.scope {
		v.charge(1)
		if target := r.dynamic[n.anchor]; target != nil {
			return target
		}
	}
	return n.DynamicRef
}

func (v *validator) applyUnion(u *union, exclusive bool, x instance, evaluated marks) {
	if u == nil || v.stopped() {
		return
	}
	candidates := v.candidates(u, x)
	match := -1
	for i := range candidates.each {
		if !v.matches(u.branches[i], x, evaluated) {
			continue
		}
		if exclusive && match >= 0 {
			if v.fail() {
				v.explain("the value matches both alternatives %d and %d of a oneOf", match, i)
			}
			return
		}
		match = i
		if !exclusive && evaluated == nil {
			return
		}
	}
	if match >= 0 {
		return
	}
	v.failed = true
	if !v.explaining {
		return
	}
	if len(candidates.tagged) == 0 {
		candidates = selection{all: len(u.branches)}
	}
	for i := range candidates.each {
		v.apply(u.branches[i], x, evaluated)
	}
}

// candidates returns the branches that x may match.
func (v *validator) candidates(u *union, x instance) selection {
	var constant instance
	switch {
	case u.tagged == nil:
	case u.tag == "":
		constant = x
	case x.kind() == objects:
		constant = x.get(u.tag)
	}
	if len(constant) != 1 {
		return selection{all: len(u.branches)}
	}
	return selection{tagged: u.tagged[string(v.canonical(constant))], untagged: u.untagged}
}

func (v *validator) checkNumber(n node, literal string) {
	words := wordsOf(limitsOf(n)...)
	if words == 0 {
		return
	}
	value := rational(literal)
	v.charge(2*(words+wordsOf(value)) + len(literal)/16)
	check := func(keyword string, limit *big.Rat, exclusive bool, direction int) {
		if !(bound{value: value}).implies(bound{limit, exclusive}, direction) && v.fail() {
			v.explain("%s: got %.100s, want %s", keyword, literal, decimal(limit))
		}
	}
	check("minimum", n.Minimum, false, lower)
	check("exclusiveMinimum", n.ExclusiveMinimum, true, lower)
	check("maximum", n.Maximum, false, upper)
	check("exclusiveMaximum", n.ExclusiveMaximum, true, upper)
	if n.MultipleOf != nil && !value.Quo(value, n.MultipleOf).IsInt() && v.fail() {
		v.explain("multipleOf: got %.100s, want %s", literal, decimal(n.MultipleOf))
	}
}

func (v *validator) checkString(n node, text string) {
	if n.MinLength != nil || n.MaxLength != nil {
		v.charge(len(text) / 256)
		v.checkCount("Length", utf8.RuneCountInString(text), n.MinLength, n.MaxLength)
	}
	if n.Pattern != nil && !n.Pattern.matches(v.meter, text) && v.fail() {
		v.explain("%.100q does not match the pattern %.200q", text, n.Pattern.text)
	}
}

// checkCount checks a pair such as minLength and maxLength.
func (v *validator) checkCount(suffix string, count int, low, high *int) {
	if low != nil && count < *low && v.fail() {
		v.explain("min%s: got %d, want %d", suffix, count, *low)
	}
	if high != nil && count > *high && v.fail() {
		v.explain("max%s: got %d, want %d", suffix, count, *high)
	}
}
