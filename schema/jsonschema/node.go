package jsonschema

import (
	"fmt"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// node is a compiled subschema. It is immutable once Parse returns.
type node = *subschema

// nodeBytes is the size of a subschema with its counts and its place in the graph's list.
const nodeBytes = 448 + 32

// subschema has the keywords of draft 2020-12, to which those of earlier drafts are translated.
type subschema struct {
	source   *Value // nil in a metaschema
	resource *resource
	edges    []edge
	// remote is the URL of a reference that is neither imported nor built in.
	remote string
	// anchor is the dynamic anchor that can replace DynamicRef, if any.
	anchor string
	// alias means that Ref is the only keyword that asserts something.
	alias      bool
	hasDefault bool
	// obsolete means that it uses the keyword dependencies, which its draft has dropped.
	obsolete bool

	Type        kinds // none for the schema false
	UniqueItems bool
	Enum        *valueSet // also for const

	Ref, DynamicRef     node
	AllOf               []node
	AnyOf, OneOf        *union
	Not, If, Then, Else node

	Minimum, ExclusiveMinimum, Maximum, ExclusiveMaximum, MultipleOf *big.Rat

	MinLength, MaxLength *int
	Pattern              *pattern

	MinItems, MaxItems, MinContains, MaxContains *int
	PrefixItems                                  []node
	Items, UnevaluatedItems, Contains            node

	MinProperties, MaxProperties *int
	Required                     []string // sorted, like the lists of DependentRequired
	DependentRequired            map[string][]string
	Properties, DependentSchemas map[string]node
	PatternProperties            []patternProperty // sorted

	AdditionalProperties, UnevaluatedProperties, PropertyNames node
}

type patternProperty struct {
	*pattern
	to node
}

// The boolean schemas, for where their location is not needed.
var (
	anything = &subschema{Type: allKinds, resource: &resource{}}
	nothing  = &subschema{resource: &resource{}}
)

// valueSet is the values of an enum, as sorted, canonical JSON.
type valueSet struct {
	values []string
	kinds  kinds
}

func newValueSet(values []string) *valueSet {
	s := &valueSet{values: sortedSet(values)}
	for _, value := range s.values {
		s.kinds |= kindOf(value)
	}
	return s
}

// String returns the first values, for a message.
func (s *valueSet) String() string {
	const bytesMax = 200
	var text []byte
	for _, value := range s.values {
		if len(text) > bytesMax {
			return "[" + string(text) + "...]"
		}
		text = fmt.Appendf(text, "%.*s,", bytesMax, value)
	}
	return "[" + strings.TrimSuffix(string(text), ",") + "]"
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

func inSet(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// edge leads to a subschema. It is inPlace if that applies to the same value as its parent.
type edge struct {
	keyword, key string
	to           node
	inPlace      bool
}

const edgeBytes = 64

// edgesOf returns the subschemas of n in a fixed order.
func edgesOf(n node) (edges []edge) {
	list := func(keyword string, inPlace bool, nodes ...node) {
		for _, to := range nodes {
			if to != nil {
				edges = append(edges, edge{keyword, "", to, inPlace})
			}
		}
	}
	named := func(keyword string, inPlace bool, nodes map[string]node) {
		if len(nodes) == 0 {
			return
		}
		for _, name := range slices.Sorted(maps.Keys(nodes)) {
			edges = append(edges, edge{keyword, name, nodes[name], inPlace})
		}
	}
	list("allOf", true, conjuncts(n)...)
	list("anyOf", true, n.AnyOf.all()...)
	list("oneOf", true, n.OneOf.all()...)
	list("not", true, n.Not)
	list("if", true, n.If)
	list("then", true, n.Then)
	list("else", true, n.Else)
	named("dependentSchemas", true, n.DependentSchemas)
	named("properties", false, n.Properties)
	for _, p := range n.PatternProperties {
		edges = append(edges, edge{"patternProperties", p.text, p.to, false})
	}
	list("additionalProperties", false, n.AdditionalProperties)
	list("unevaluatedProperties", false, n.UnevaluatedProperties)
	list("propertyNames", false, n.PropertyNames)
	list("prefixItems", false, n.PrefixItems...)
	list("items", false, n.Items)
	list("unevaluatedItems", false, n.UnevaluatedItems)
	list("contains", false, n.Contains)
	return slices.Clone(edges) // without spare capacity
}

// conjuncts returns the targets of n's references and its allOf.
func conjuncts(n node) (nodes []node) {
	for _, target := range []node{n.Ref, n.DynamicRef} {
		if target != nil {
			nodes = append(nodes, target)
		}
	}
	return append(nodes, n.AllOf...)
}

// limitsOf returns the keywords for numbers. Those that n lacks are nil.
func limitsOf(n node) []*big.Rat {
	return []*big.Rat{n.Minimum, n.ExclusiveMinimum, n.Maximum, n.ExclusiveMaximum, n.MultipleOf}
}

// locate returns the location of n for a message.
func locate(n node) string {
	const bytesMax = 500
	if n.source == nil {
		return n.resource.url + "#"
	}
	location := fmt.Sprintf("%.200s#", n.resource.document.name)
	for _, token := range n.source.path() {
		if len(location) > bytesMax {
			break
		}
		token = escapeToken(fmt.Sprintf("%.*s", bytesMax, token))
		if strings.ContainsFunc(token, unicode.IsControl) {
			token = url.PathEscape(token)
		}
		location += "/" + token
	}
	return fmt.Sprintf("%.*s", bytesMax, location)
}
