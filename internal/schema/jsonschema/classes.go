package jsonschema

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// classify numbers the nodes of both schemas. Nodes get the same class if they differ only in
// annotations and location, also below them and through cycles. It refines a partition by the
// nodes' own keywords until that is stable.
func (c *checker) classify() {
	nodes := slices.Concat([]node{anything, nothing}, c.reader.nodes, c.writer.nodes)
	count := 0
	assign := func(signature func(node) []byte) (changed bool) {
		numbers, classes := map[string]int{}, make(map[node]int, len(nodes))
		for _, n := range nodes {
			s := string(signature(n))
			if numbers[s] == 0 {
				numbers[s] = len(numbers) + 1
			}
			classes[n] = numbers[s]
		}
		changed, count, c.classes = len(numbers) != count, len(numbers), classes
		return changed
	}
	assign(c.ownKeywords)
	var buffer []byte
	for assign(func(n node) []byte {
		edges := c.edges(n)
		c.charge(2 + len(edges)/8)
		buffer = binary.AppendUvarint(buffer[:0], uint64(c.classes[n]))
		for _, e := range edges {
			buffer = binary.AppendUvarint(buffer, uint64(c.classes[e.to]))
		}
		return buffer
	}) {
	}
}

// ownKeywords encodes all that n asserts, except for the contents of its subschemas.
func (c *checker) ownKeywords(n node) []byte {
	var enum []any
	if n.Enum != nil {
		enum = n.Enum.Values
	}
	text, _ := json.Marshal([]any{ // of values that came from JSON
		n.Bool != nil && !*n.Bool, n.Types, n.Const != nil, n.Const, enum,
		n.Minimum, n.ExclusiveMinimum, n.Maximum, n.ExclusiveMaximum, n.MultipleOf,
		n.MinLength, n.MaxLength, n.Pattern != nil, fmt.Sprint(n.Pattern),
		n.MinItems, n.MaxItems, n.UniqueItems, n.MinContains, n.MaxContains,
		n.MinProperties, n.MaxProperties, slices.Sorted(slices.Values(n.Required)), dependentNames(n),
		n.Contains != nil && n.DraftVersion >= 2020, // it then affects unevaluatedItems
	})
	for _, e := range c.edges(n) {
		text = fmt.Appendf(text, "%s%q", e.keyword, e.key)
	}
	return text
}

// dependentNames returns dependentRequired, and the same form of dependencies.
func dependentNames(n node) map[string][]string {
	names := map[string][]string{}
	maps.Copy(names, n.DependentRequired)
	for name, dependency := range n.Dependencies {
		if list, ok := dependency.([]string); ok {
			names[name] = slices.Concat(names[name], list)
		}
	}
	return names
}
