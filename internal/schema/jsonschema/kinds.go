package jsonschema

import (
	"encoding/json"
	"math/big"
	"strings"
)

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

// typeOf returns what the keyword type of n allows.
func typeOf(n node) (k kinds) {
	if n.Types == nil {
		return allKinds
	}
	for _, name := range n.Types.ToStrings() {
		for _, named := range kindNames {
			if named.name == name {
				k |= named.kinds
			}
		}
	}
	return k
}

func kindOf(v any) kinds {
	switch v := v.(type) {
	case bool:
		return booleans
	case json.Number:
		if number, _ := new(big.Rat).SetString(string(v)); number.IsInt() {
			return integers
		}
		return fractions
	case string:
		return texts
	case []any:
		return arrays
	case map[string]any:
		return objects
	}
	return nulls
}

// kindsOf returns a superset of the kinds that n accepts.
func (c *checker) kindsOf(n node) kinds {
	k, known := c.kinds[n]
	if known || n.Bool != nil && !*n.Bool {
		return k
	}
	if k = typeOf(n); n.MultipleOf != nil && n.MultipleOf.IsInt() {
		k &^= fractions
	}
	if values, ok := valuesOf(n); ok {
		var union kinds
		for _, v := range values {
			union |= kindOf(v)
		}
		k &= union
	}
	for _, inner := range conjuncts(n) {
		k &= c.kindsOf(inner)
	}
	for _, branches := range [][]node{n.AnyOf, n.OneOf} {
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
