package jsonschema

import (
	"cmp"
	"fmt"
	"strings"
)

const (
	parseStepsMax = 20_000_000
	// recursiveAnchor is the name of a $recursiveAnchor among the dynamic anchors.
	recursiveAnchor = "#"
)

// graph is a compiled schema.
type graph struct {
	root  node
	nodes []node // all that the root can reach, except anything and nothing
	// dynamic means that the target of a $dynamicRef or $recursiveRef depends on the path to it.
	dynamic bool
	// circular means that a subschema refers to itself without a property or an item in between.
	circular bool
	obsolete bool // one of the nodes is
}

// compiler builds a graph. Like Confluent's parsers, it ignores annotations and unused definitions,
// however malformed they are.
type compiler struct {
	*loader
	graph
	metaschemas
	compiled map[*Value]node
	entered  map[*resource]bool
	// dynamicAnchors counts the resources that have each dynamic anchor.
	dynamicAnchors map[string]int
	patterns       patterns
}

func compile(l *loader) graph {
	c := &compiler{
		loader:         l,
		compiled:       map[*Value]node{},
		entered:        map[*resource]bool{},
		dynamicAnchors: map[string]int{},
	}
	root := l.documents[0].root
	if !isSchema(root) {
		abortf("invalid JSON Schema: it must be an object or a boolean")
	}
	c.root = c.nodeOf(root, nil)
	for i := 0; i < len(c.nodes); i++ {
		n := c.nodes[i]
		if n.source != nil {
			c.enter(n.resource)
			keywordReader{c, n}.readAll()
		}
		n.edges = edgesOf(n)
		c.hold(edgeBytes * len(n.edges))
	}
	heights := map[node]int{}
	for _, n := range c.nodes {
		c.height(n, 0, heights)
		if c.dynamicAnchors[n.anchor] > 1 {
			c.dynamic = true
		}
	}
	if !c.circular {
		for _, n := range c.nodes {
			n.AnyOf.index(&c.meter)
			n.OneOf.index(&c.meter)
		}
	}
	c.patterns.reserve(&c.meter)
	return c.graph
}

func isSchema(v *Value) bool {
	_, boolean := v.Scalar.(bool)
	return boolean || v.Members != nil
}

// nodeOf returns the node of a subschema in a resource. Its keywords are read later.
func (c *compiler) nodeOf(v *Value, outer *resource) node {
	if len(v.Members) == 0 && v.Scalar != false {
		return anything
	}
	n := c.compiled[v]
	if n == nil {
		n = c.newNode(cmp.Or(c.resources[v], outer))
		n.source = v
		c.compiled[v] = n
	}
	return n
}

func (c *compiler) newNode(r *resource) node {
	c.hold(nodeBytes)
	n := &subschema{resource: r, Type: allKinds}
	c.nodes = append(c.nodes, n)
	return n
}

// enter compiles the dynamic anchors of a resource, to which no static reference needs to lead.
func (c *compiler) enter(r *resource) {
	if c.entered[r] {
		return
	}
	c.entered[r] = true
	if r.draft >= 2019 && r.root.Get("$recursiveAnchor").isTrue() {
		c.addDynamic(recursiveAnchor, c.nodeOf(r.root, r))
	}
	for _, v := range c.extensible[r] {
		c.addDynamic(v.Get("$dynamicAnchor").Text(), c.nodeOf(v, r))
	}
}

func (c *compiler) addDynamic(anchor string, n node) {
	r := n.resource
	if r.dynamic == nil {
		c.hold(mapBytes)
		r.dynamic = map[string]node{}
	}
	if r.dynamic[anchor] == nil {
		r.dynamic[anchor] = n
		c.dynamicAnchors[anchor]++
	}
}

// resolve returns the target of a reference in n, and its source. Either can be nil.
func (c *compiler) resolve(n node, reference string) (node, *Value) {
	name, fragment, _ := strings.Cut(reference, "#")
	root := c.findResource(n.resource, name)
	if root == nil {
		return c.resolveOutside(n, c.join(n.resource.url, name), fragment), nil
	}
	target := c.findFragment(root, fragment)
	if target == nil && name == "" { // Confluent's parser overlooks a subschema's $id here
		target = c.findFragment(n.resource.document.root, fragment)
	}
	if target == nil || !isSchema(target) {
		abortf("invalid JSON Schema: $ref %.200q not found", reference)
	}
	return c.nodeOf(target, c.resourceOf(target)), target
}

// resolveOutside returns a part of a metaschema, or nil for a schema that Confluent's registry
// would download.
func (c *compiler) resolveOutside(n node, at, fragment string) node {
	if target := c.metaschema(at, fragment); target != nil {
		return target
	}
	if !strings.HasPrefix(at, "http://") && !strings.HasPrefix(at, "https://") {
		panic(abort{unresolved(at)})
	}
	n.remote = strings.TrimSuffix(at+"#"+fragment, "#")
	c.hold(textBytes(n.remote))
	c.flaw = cmp.Or(c.flaw, unresolved(at))
	return nil
}

// height returns the length of the longest chain of in-place edges from n, and detects a cycle.
func (c *compiler) height(n node, depth int, heights map[node]int) int {
	height, seen := heights[n]
	if height < 0 {
		c.circular = true
		if c.flaw == nil {
			c.flaw = fmt.Errorf("%s refers to itself without a property or an item in between; "+
				"remove the cycle", locate(n))
		}
		return 0
	}
	if depth+height > nestingMax {
		abortf("invalid JSON Schema: $ref and applicators are nested more than %d deep at %s",
			nestingMax, locate(n))
	}
	if seen || len(n.edges) == 0 {
		return height
	}
	heights[n] = -1
	for _, e := range n.edges {
		if e.inPlace {
			height = max(height, 1+c.height(e.to, depth+1, heights))
		}
	}
	heights[n] = height
	return height
}
