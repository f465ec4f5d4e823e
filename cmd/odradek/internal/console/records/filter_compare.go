package records

import (
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"
)

// numberBytesMax and the three digits of an exponent bound the cost of exact arithmetic. They
// cover every float64.
const numberBytesMax = 1100

var jsonNumber = regexp.MustCompile(`^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d{1,3})?$`)

// literal is the right side of a comparison.
type literal struct {
	text   string
	quoted bool
	// number is set if text is a number.
	number *big.Rat
}

// comparison returns the filter for "path operator literal". An array stands for its elements.
// With "!=", none of them may be equal, but a path with [*] needs only one that differs.
func comparison(p fieldPath, operator string, l literal) fieldFilter {
	scalar := l.predicate(strings.TrimPrefix(operator, "!"))
	test := func(field gjson.Result) bool {
		if field.IsArray() {
			return someChild(field, func(_, element gjson.Result) bool { return scalar(element) })
		}
		return scalar(field)
	}
	if operator != "!=" {
		return func(r *kgo.Record) bool { return p.some(r, test) }
	}
	if slices.ContainsFunc(p.steps, func(s pathStep) bool { return s.all }) {
		differs := func(field gjson.Result) bool { return !test(field) }
		return func(r *kgo.Record) bool { return p.some(r, differs) }
	}
	return func(r *kgo.Record) bool { return !p.some(r, test) && p.exists(r) }
}

func (l literal) predicate(operator string) predicate {
	if operator == "contains" {
		return contains(l.text)
	}
	return func(field gjson.Result) bool {
		order, ok := l.compare(field)
		return ok && strings.IndexByte(operator, "<=>"[order+1]) >= 0
	}
}

// contains matches like a search, because an object or a string that holds JSON still has escapes.
func contains(term string) predicate {
	search := newTextSearch(term)
	return func(field gjson.Result) bool {
		return term == "" || search.In([]byte(textOf(field)), FormatText)
	}
}

// textOf returns the content of a string, and the JSON of any other field.
func textOf(field gjson.Result) string {
	if field.Type == gjson.String {
		return field.Str
	}
	return field.Raw
}

// compare returns -1, 0 or 1 if the field is less than, equal to or greater than the literal. ok is
// false if they are not comparable. A number or boolean matches whether or not either side has
// quotes, but if both have them they are compared as text, by byte order.
func (l literal) compare(field gjson.Result) (order int, ok bool) {
	switch {
	case l.number != nil && (!l.quoted || field.Type == gjson.Number):
		// Many encoders write 64-bit integers and decimals as strings.
		if n := parseNumber(textOf(field)); n != nil {
			return n.Cmp(l.number), true
		}
		return 0, false
	case !l.quoted && strings.EqualFold(l.text, "null"):
		return 0, field.Type == gjson.Null
	case field.Type == gjson.String:
		return strings.Compare(field.Str, l.text), true
	}
	return 0, field.IsBool() && strings.EqualFold(field.Raw, l.text)
}

// parseNumber returns the exact value of a JSON number, or nil.
func parseNumber(text string) *big.Rat {
	if len(text) > numberBytesMax || !jsonNumber.MatchString(text) {
		return nil
	}
	n, _ := new(big.Rat).SetString(text) // nil on failure
	return n
}
