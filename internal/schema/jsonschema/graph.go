package jsonschema

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	library "github.com/santhosh-tekuri/jsonschema/v6"

	"odradek/internal/schema"
)

// node is a compiled subschema.
type node = *library.Schema

// The boolean schemas, for keywords that the library represents otherwise.
var (
	anything = &library.Schema{Bool: new(true)}
	nothing  = &library.Schema{Bool: new(false)}
)

// graph is a compiled schema.
type graph struct {
	root node
	// negated is "not" of the root. Below "not", the library builds no error messages.
	negated node
	nodes   []node
	edges   map[node][]edge
	// dynamic means that the target of a $dynamicRef or $recursiveRef depends on the path to it.
	dynamic bool

	mutex sync.Mutex // guards meter, which the nodes and their patterns charge
	meter meter
}

// edge leads to a subschema. It is inPlace if that applies to the same value as its parent.
type edge struct {
	keyword, key string
	to           node
	inPlace      bool
}

func compile(document *Value, imports []schema.Import) (*graph, error) {
	l, err := newLoader(document, imports)
	if err != nil {
		return nil, err
	}
	g := &graph{edges: map[node][]edge{}}
	c := library.NewCompiler()
	c.DefaultDraft(library.Draft7)
	c.UseLoader(l)
	c.UseRegexpEngine((&patterns{meter: &g.meter, known: map[string]*pattern{}}).compile)
	if g.root, err = c.Compile(rootURL); err != nil {
		if first := l.dangling(); first != nil && isDangling(err) {
			return nil, first
		}
		return nil, compileError(err)
	}
	const negatedURL = "registry:negated"
	err = c.AddResource(negatedURL, map[string]any{"not": map[string]any{"$ref": rootURL}})
	if err == nil {
		g.negated, err = c.Compile(negatedURL)
	}
	if err != nil {
		return nil, compileError(err)
	}
	nodes := []node{g.root}
	for i := 0; i < len(l.anchors); i++ { // no exported field leads to these
		anchor, err := c.Compile(l.anchors[i])
		if err != nil {
			return nil, compileError(err)
		}
		nodes = append(nodes, anchor)
	}
	return g, g.prepare(nodes, l)
}

func isDangling(err error) bool {
	load, _ := errors.AsType[*library.LoadURLError](err)
	_, pointer := errors.AsType[*library.JSONPointerNotFoundError](err)
	_, anchor := errors.AsType[*library.AnchorNotFoundError](err)
	return pointer || anchor || load != nil && load.Err == errNoImport
}

func compileError(err error) error {
	if load, ok := errors.AsType[*library.LoadURLError](err); ok {
		if load.Err == errNoImport {
			return unresolved(load.URL)
		}
		return load.Err
	}
	if invalid, ok := errors.AsType[*library.SchemaValidationError](err); ok {
		if cause, ok := errors.AsType[*library.ValidationError](invalid.Err); ok {
			where := strings.TrimSuffix(shorten(invalid.URL), "#")
			if where != "" {
				where = fmt.Sprintf(" in %.200q", where)
			}
			return fmt.Errorf("invalid JSON Schema%s: %s", where, explain(cause))
		}
	}
	return fmt.Errorf("invalid JSON Schema: %.500s", shorten(err.Error()))
}

// prepare corrects, checks and meters all nodes that are reachable from the given ones.
func (g *graph) prepare(queue []node, l *loader) error {
	anchors := map[string]int{}
	for i := 0; i < len(queue); i++ {
		n := queue[i]
		if _, seen := g.edges[n]; seen || n == anything || n == nothing {
			continue
		}
		if err := correct(n, l); err != nil {
			return err
		}
		g.nodes, g.edges[n] = append(g.nodes, n), edgesOf(n)
		for _, e := range g.edges[n] {
			queue = append(queue, e.to)
		}
		anchors[n.DynamicAnchor]++
	}
	heights := map[node]int{}
	for _, n := range g.nodes {
		if _, err := g.height(n, 0, heights); err != nil {
			return err
		}
		g.dynamic = g.dynamic || n.RecursiveRef != nil && n.RecursiveRef.RecursiveAnchor ||
			n.DynamicRef != nil && n.DynamicRef.Anchor != "" && anchors[n.DynamicRef.Anchor] > 1
		g.meter.attach(n, g.edges[n])
	}
	return nil
}

// correct repairs what the library compiles wrongly, and sets Value.Ref.
func correct(n node, l *loader) error {
	source := l.value(n.Location)
	if n.Ref != nil && source != nil {
		source.Ref = l.value(n.Ref.Location)
	}
	if n.Ref != nil && n.DraftVersion < 2019 { // $ref hides its siblings
		n.Const, n.Contains, n.PropertyNames, n.If, n.Then, n.Else = nil, nil, nil, nil, nil, nil
	}
	if n.MultipleOf != nil && n.MultipleOf.Sign() <= 0 {
		return fmt.Errorf("invalid JSON Schema: %s: multipleOf must be positive", locate(n))
	}
	for keyword, count := range map[string]*int{
		"minLength": n.MinLength, "maxLength": n.MaxLength, "minItems": n.MinItems,
		"maxItems": n.MaxItems, "minProperties": n.MinProperties, "maxProperties": n.MaxProperties,
		"minContains": n.MinContains, "maxContains": n.MaxContains,
	} {
		if count != nil && source != nil {
			number, _ := source.Get(keyword).Scalar.(json.Number)
			if f, _ := number.Float64(); f >= math.MaxInt { // it has overflowed
				*count = math.MaxInt
			}
		}
	}
	return nil
}

// height returns the length of the longest chain of in-place edges from n, and rejects a cycle.
func (g *graph) height(n node, depth int, heights map[node]int) (int, error) {
	height, seen := heights[n]
	if height < 0 {
		return 0, fmt.Errorf("invalid JSON Schema: %s refers to itself without a property or an "+
			"item in between", locate(n))
	}
	if depth+height > schema.NestingMax {
		return 0, fmt.Errorf("invalid JSON Schema: $ref and applicators are nested more than %d "+
			"deep at %s", schema.NestingMax, locate(n))
	}
	if seen {
		return height, nil
	}
	heights[n] = -1
	for _, e := range g.edges[n] {
		if e.inPlace {
			below, err := g.height(e.to, depth+1, heights)
			if err != nil {
				return 0, err
			}
			height = max(height, below+1)
		}
	}
	heights[n] = height
	return height, nil
}

// locate returns the location of n for a message.
func locate(n node) string {
	location := shorten(n.Location)
	if plain, err := url.PathUnescape(location); err == nil &&
		!strings.ContainsFunc(plain, unicode.IsControl) {
		location = plain
	}
	return fmt.Sprintf("%.500s", location)
}

// edgesOf returns the subschemas of n in a fixed order, under the keywords of draft 2020-12.
func edgesOf(n node) (edges []edge) {
	one := func(keyword, key string, to node, inPlace bool) {
		if to != nil {
			edges = append(edges, edge{keyword, key, to, inPlace})
		}
	}
	list := func(keyword string, nodes []node, inPlace bool) {
		for i, to := range nodes {
			one(keyword, strconv.Itoa(i), to, inPlace)
		}
	}
	named := func(keyword string, nodes map[string]node, inPlace bool) {
		for _, name := range slices.Sorted(maps.Keys(nodes)) {
			one(keyword, name, nodes[name], inPlace)
		}
	}
	list("allOf", conjuncts(n), true)
	list("anyOf", n.AnyOf, true)
	list("oneOf", n.OneOf, true)
	one("not", "", n.Not, true)
	one("if", "", n.If, true)
	one("then", "", n.Then, true)
	one("else", "", n.Else, true)
	named("dependentSchemas", n.DependentSchemas, true)
	for _, name := range slices.Sorted(maps.Keys(n.Dependencies)) {
		one("dependentSchemas", name, asNode(n.Dependencies[name]), true)
	}
	named("properties", n.Properties, false)
	for _, p := range patternsOf(n) {
		one("patternProperties", p.text, n.PatternProperties[p], false)
	}
	one("additionalProperties", "", asNode(n.AdditionalProperties), false)
	one("unevaluatedProperties", "", n.UnevaluatedProperties, false)
	one("propertyNames", "", n.PropertyNames, false)
	prefix, rest := itemsOf(n)
	list("prefixItems", prefix, false)
	one("items", "", rest, false)
	one("unevaluatedItems", "", n.UnevaluatedItems, false)
	one("contains", "", n.Contains, false)
	return edges
}

// conjuncts returns the targets of n's references and its allOf.
func conjuncts(n node) []node {
	nodes := []node{n.Ref, n.RecursiveRef, nil}
	if n.DynamicRef != nil {
		nodes[2] = n.DynamicRef.Ref
	}
	return append(slices.DeleteFunc(nodes, func(n node) bool { return n == nil }), n.AllOf...)
}

// itemsOf returns the schemas of an array's first items, and of the rest or nil.
func itemsOf(n node) (prefix []node, rest node) {
	switch items := n.Items.(type) {
	case node:
		return nil, items
	case []node:
		return items, asNode(n.AdditionalItems)
	}
	return n.PrefixItems, n.Items2020
}

// patternsOf returns the sorted keys of patternProperties.
func patternsOf(n node) (list []*pattern) {
	for p := range n.PatternProperties {
		list = append(list, p.(*pattern))
	}
	slices.SortFunc(list, func(a, b *pattern) int { return strings.Compare(a.text, b.text) })
	return list
}

// asNode converts a keyword that can be a bool or a node. It returns nil for anything else.
func asNode(keyword any) node {
	switch keyword {
	case true:
		return anything
	case false:
		return nothing
	}
	n, _ := keyword.(node)
	return n
}
