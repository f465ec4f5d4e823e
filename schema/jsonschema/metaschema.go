package jsonschema

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	library "github.com/santhosh-tekuri/jsonschema/v6"
)

// metaschemas takes the metaschemas of the drafts from a library, for schemas that refer to one.
type metaschemas struct {
	library  *library.Compiler
	adopted  map[*library.Schema]node
	standard map[string]*resource
}

// metaschema returns a part of a draft's metaschema, or nil if the URL is of something else.
func (c *compiler) metaschema(at, fragment string) node {
	if standardPath(at) == "" {
		return nil
	}
	if c.library == nil {
		c.library = library.NewCompiler()
		c.library.UseLoader(nil) // the default one reads files
		c.adopted = map[*library.Schema]node{}
		c.standard = map[string]*resource{}
	}
	c.charge(100)
	s, err := c.library.Compile(at + "#" + fragment)
	if err != nil {
		c.charge(5000) // the library does not remember a failure
		return nil
	}
	return c.adopt(s)
}

// adopt converts a *library.Schema, with the keywords that metaschemas use. For anything else it
// returns nil.
func (c *compiler) adopt(keyword any) node {
	s, _ := keyword.(*library.Schema)
	if s == nil || c.adopted[s] != nil {
		return c.adopted[s]
	}
	at, _, _ := strings.Cut(s.Location, "#")
	if c.standard[at] == nil {
		c.standard[at] = &resource{url: at}
	}
	c.hold(2 * mapBytes)
	n := c.newNode(c.standard[at])
	c.adopted[s] = n
	c.adoptReferences(n, s)
	c.adoptAssertions(n, s)
	for _, inner := range s.AllOf {
		n.AllOf = append(n.AllOf, c.adopt(inner))
	}
	for _, inner := range s.AnyOf {
		n.AnyOf = &union{branches: append(n.AnyOf.all(), c.adopt(inner))}
	}
	n.Properties = map[string]node{}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		n.Properties[name] = c.adopt(s.Properties[name])
	}
	n.AdditionalProperties = c.adopt(s.AdditionalProperties)
	n.PropertyNames = c.adopt(s.PropertyNames)
	n.Items = c.adopt(s.Items)
	if s.Items2020 != nil {
		n.Items = c.adopt(s.Items2020)
	}
	return n
}

func (c *compiler) adoptReferences(n node, s *library.Schema) {
	n.Ref = c.adopt(s.Ref)
	if s.RecursiveAnchor {
		c.addDynamic(recursiveAnchor, n)
	}
	if s.DynamicAnchor != "" {
		c.addDynamic(s.DynamicAnchor, n)
	}
	if s.RecursiveRef != nil {
		n.DynamicRef = c.adopt(s.RecursiveRef)
		n.anchor = recursiveAnchor
	}
	if s.DynamicRef != nil {
		n.DynamicRef = c.adopt(s.DynamicRef.Ref)
		n.anchor = s.DynamicRef.Anchor
	}
}

func (c *compiler) adoptAssertions(n node, s *library.Schema) {
	if s.Types != nil {
		n.Type = 0
		for _, name := range s.Types.ToStrings() {
			n.Type |= typeKinds[name]
		}
	}
	if s.Enum != nil {
		text, _ := json.Marshal(s.Enum.Values) // they came from JSON
		n.Enum = keywordReader{c, n}.valueSet(c.parse(string(text)).Items...)
	}
	if s.Pattern != nil {
		n.Pattern = c.patterns.add(&c.meter, s.Pattern.String())
	}
	n.Minimum = s.Minimum
	n.ExclusiveMinimum = s.ExclusiveMinimum
	n.MinItems = s.MinItems
	n.UniqueItems = s.UniqueItems
	n.DependentRequired = map[string][]string{}
	for name, dependency := range s.Dependencies {
		names, _ := dependency.([]string)
		n.DependentRequired[name] = sortedSet(names)
	}
}
