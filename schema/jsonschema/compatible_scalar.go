package jsonschema

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
)

// bound is a lower or upper limit of numbers. Its value is nil if there is none.
type bound struct {
	value     *big.Rat
	exclusive bool
}

// The directions in which a bound gets stricter.
const (
	lower = 1
	upper = -1
)

// implies reports whether b is at least as strict as other.
func (b bound) implies(other bound, direction int) bool {
	if other.value == nil || b.value == nil {
		return other.value == nil
	}
	order := b.value.Cmp(other.value) * direction
	return order > 0 || order == 0 && (b.exclusive || !other.exclusive)
}

// integral returns the inclusive bound that admits the same integers.
func (b bound) integral(direction int) bound {
	if b.value == nil || b.value.IsInt() && !b.exclusive {
		return b
	}
	next := new(big.Int).Div(b.value.Num(), b.value.Denom()) // the floor
	if direction == lower || b.value.IsInt() {
		next.Add(next, big.NewInt(int64(direction)))
	}
	return bound{value: new(big.Rat).SetInt(next)}
}

func (b bound) String() string {
	switch {
	case b.value == nil:
		return "no limit"
	case b.exclusive:
		return "the exclusive limit " + decimal(b.value)
	}
	return "the limit " + decimal(b.value)
}

func decimal(number *big.Rat) string {
	digits, _ := number.FloatPrec()
	return number.FloatString(digits)
}

type numberRange struct{ low, high bound }

func (c *checker) rangeOf(t term) (r numberRange) {
	tighten := func(b *bound, direction int, inclusive, exclusive *big.Rat) {
		for _, other := range []bound{{inclusive, false}, {exclusive, true}} {
			if other.implies(*b, direction) {
				*b = other
			}
		}
	}
	for _, n := range t.nodes {
		c.charge(wordsOf(limitsOf(n)...))
		tighten(&r.low, lower, n.Minimum, n.ExclusiveMinimum)
		tighten(&r.high, upper, n.Maximum, n.ExclusiveMaximum)
	}
	if t.kinds&fractions == 0 {
		return numberRange{r.low.integral(lower), r.high.integral(upper)}
	}
	return r
}

func (r numberRange) empty() bool {
	return r.high.value != nil && r.low.implies(bound{r.high.value, !r.high.exclusive}, lower)
}

func (c *checker) checkNumber(found *problems, t term, r node) {
	c.charge(wordsOf(limitsOf(r)...))
	have := c.rangeOf(t)
	limit := func(keyword string, have bound, value *big.Rat, direction int) {
		if !have.implies(bound{value, strings.HasPrefix(keyword, "exclusive")}, direction) {
			c.addf(found, r, keyword, "the reader's %s is %s, but the writer has %s",
				keyword, decimal(value), have)
		}
	}
	limit("minimum", have.low, r.Minimum, lower)
	limit("exclusiveMinimum", have.low, r.ExclusiveMinimum, lower)
	limit("maximum", have.high, r.Maximum, upper)
	limit("exclusiveMaximum", have.high, r.ExclusiveMaximum, upper)
	if r.MultipleOf == nil {
		return
	}
	multiple := func(of *big.Rat) bool {
		return of != nil && new(big.Rat).Quo(of, r.MultipleOf).IsInt()
	}
	if (t.kinds&fractions != 0 || !multiple(big.NewRat(1, 1))) &&
		!slices.ContainsFunc(t.nodes, func(w node) bool { return multiple(w.MultipleOf) }) {
		c.addf(found, r, "multipleOf", "the reader requires a multiple of %s, but the writer does not",
			decimal(r.MultipleOf))
	}
}

// counts is a range of lengths, or of numbers of items or properties.
type counts struct{ low, high int }

func (c counts) empty() bool { return c.low > c.high }

// countKeywords is a pair such as minLength and maxLength.
type countKeywords struct {
	suffix string
	of     func(node) (low, high *int)
}

var (
	lengthKeywords = countKeywords{"Length",
		func(n node) (_, _ *int) { return n.MinLength, n.MaxLength }}
	itemKeywords = countKeywords{"Items",
		func(n node) (_, _ *int) { return n.MinItems, n.MaxItems }}
	propertyKeywords = countKeywords{"Properties",
		func(n node) (_, _ *int) { return n.MinProperties, n.MaxProperties }}
)

func (c counts) within(low, high *int) counts {
	if low != nil {
		c.low = max(c.low, *low)
	}
	if high != nil {
		c.high = min(c.high, *high)
	}
	return c
}

func sizeRange(t term, keywords countKeywords) counts {
	c := counts{0, math.MaxInt}
	for _, n := range t.nodes {
		c = c.within(keywords.of(n))
	}
	return c
}

func (c *checker) checkCounts(found *problems, have counts, r node, keywords countKeywords) {
	want := have.within(keywords.of(r))
	if keyword := "min" + keywords.suffix; want.low != have.low {
		c.addf(found, r, keyword, "the reader's %s is %d, but the writer allows %d",
			keyword, want.low, have.low)
	}
	if keyword := "max" + keywords.suffix; want.high != have.high {
		allowed := fmt.Sprint("allows ", have.high)
		if have.high == math.MaxInt {
			allowed = "has no limit"
		}
		c.addf(found, r, keyword, "the reader's %s is %d, but the writer %s", keyword, want.high, allowed)
	}
}

func (c *checker) checkString(found *problems, t term, r node) {
	c.checkCounts(found, sizeRange(t, lengthKeywords), r, lengthKeywords)
	if r.Pattern != nil && !slices.ContainsFunc(t.nodes, func(w node) bool {
		return w.Pattern != nil && w.Pattern.text == r.Pattern.text
	}) {
		c.addf(found, r, "pattern", "it cannot be proved that the writer's strings match the reader's "+
			"pattern %.200q, which the writer does not have", r.Pattern.text)
	}
}
