package jsonschema

import "strings"

// kinds is a set of JSON types, in which integers are apart from other numbers.
type kinds uint8

const (
	nulls kinds = 1 << iota
	booleans
	integers
	fractions
	texts
	arrays
	objects

	numbers  = integers | fractions
	allKinds = objects<<1 - 1
)

// typeKinds has the values of the keyword type.
var typeKinds = map[string]kinds{"null": nulls, "boolean": booleans, "integer": integers,
	"number": numbers, "string": texts, "array": arrays, "object": objects}

var kindNames = []struct {
	name string
	kinds
}{
	{"null", nulls}, {"boolean", booleans}, {"number", numbers}, {"integer", integers},
	{"non-integer number", fractions}, {"string", texts}, {"array", arrays}, {"object", objects},
}

func (k kinds) String() string {
	var names []string
	for _, named := range kindNames {
		if k&named.kinds == named.kinds {
			names, k = append(names, named.name), k&^named.kinds
		}
	}
	return strings.Join(names, " or ")
}

// each yields the members of the set.
func (k kinds) each(yield func(kinds) bool) {
	for one := nulls; one <= objects; one <<= 1 {
		if k&one != 0 && !yield(one) {
			return
		}
	}
}

// widened returns the type of a value of one kind, for a message.
func (k kinds) widened() kinds {
	if k&numbers != 0 {
		return numbers
	}
	return k
}

// kindOf returns the kind of a JSON value, or of the one that a bracket begins.
func kindOf(literal string) kinds {
	switch literal[0] {
	case 'n':
		return nulls
	case 't', 'f':
		return booleans
	case '"':
		return texts
	case '[':
		return arrays
	case '{':
		return objects
	}
	if strings.ContainsAny(literal, ".Ee") && parseNumber(literal).canonical().exponent < 0 {
		return fractions
	}
	return integers
}

// kindsOf returns a superset of the kinds that n accepts.
func (c *checker) kindsOf(n node) kinds {
	k, known := c.kinds[n]
	if known {
		return k
	}
	k = n.Type
	if n.MultipleOf != nil && n.MultipleOf.IsInt() {
		k &^= fractions
	}
	if n.Enum != nil {
		k &= n.Enum.kinds
	}
	for _, inner := range conjuncts(n) {
		k &= c.kindsOf(inner)
	}
	for _, branches := range [][]node{n.AnyOf.all(), n.OneOf.all()} {
		var union kinds
		for _, branch := range branches {
			union |= c.kindsOf(branch)
		}
		if len(branches) > 0 {
			k &= union
		}
	}
	c.kinds[n] = k
	return k
}
