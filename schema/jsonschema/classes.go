package jsonschema

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// partition divides nodes into classes.
type partition struct {
	classes map[node]int
	sizes   []int // of each class
}

// classify numbers the nodes of both schemas. Nodes get the same class if they differ only in
// annotations and location, also below them and through cycles. It divides them by their own
// keywords, and then refines the classes of the parents of nodes that have moved.
func classify(m *meter, reader, writer *graph) map[node]int {
	nodes := slices.Concat([]node{anything, nothing}, reader.nodes, writer.nodes)
	m.hold(2 * entryBytes * len(nodes))
	p := partition{classes: make(map[node]int, len(nodes)), sizes: []int{len(nodes)}}
	parents := make(map[node][]node, len(nodes))
	for _, n := range nodes {
		for _, e := range n.edges {
			parents[e.to] = append(parents[e.to], n)
		}
	}
	for moved := p.split(nodes, appendKeywords); len(moved) > 0; {
		var affected []node
		seen := map[node]bool{}
		for _, n := range moved {
			m.charge(1 + len(parents[n])/8)
			for _, parent := range parents[n] {
				if !seen[parent] && p.sizes[p.classes[parent]] > 1 {
					m.charge(2 + len(parent.edges)/8)
					seen[parent] = true
					affected = append(affected, parent)
				}
			}
		}
		moved = p.split(affected, p.appendChildren)
	}
	return p.classes
}

// split separates some nodes from the rest of their classes, and from each other if their
// signatures differ. It returns those that have a new class.
func (p *partition) split(nodes []node, signature func([]byte, node) []byte) (moved []node) {
	var groups [][]node
	var buffer []byte
	positions := map[[sha256.Size]byte]int{}
	for _, n := range nodes {
		buffer = signature(buffer[:0], n)
		key := sha256.Sum256(buffer)
		i, known := positions[key]
		if !known {
			i = len(groups)
			positions[key] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], n)
	}
	// If all nodes of a class are affected, its largest group comes last and keeps the number.
	slices.SortStableFunc(groups, func(a, b []node) int { return len(a) - len(b) })
	for _, group := range groups {
		class := p.classes[group[0]]
		if p.sizes[class] == len(group) {
			continue
		}
		p.sizes[class] -= len(group)
		for _, n := range group {
			p.classes[n] = len(p.sizes)
		}
		p.sizes = append(p.sizes, len(group))
		moved = append(moved, group...)
	}
	return moved
}

func (p *partition) appendChildren(dst []byte, n node) []byte {
	dst = binary.AppendUvarint(dst, uint64(p.classes[n]))
	for _, e := range n.edges {
		dst = binary.AppendUvarint(dst, uint64(p.classes[e.to]))
	}
	return dst
}

// appendKeywords encodes all that n asserts, except for the contents of its subschemas.
func appendKeywords(dst []byte, n node) []byte {
	marksItems := n.Contains != nil && n.resource.draft >= 2020
	dst = fmt.Appendf(dst, "%d %t %t", uint8(n.Type), n.UniqueItems, marksItems)
	dst = appendQuoted(dst, n.remote)
	if n.Enum != nil {
		dst = fmt.Appendf(dst, " enum %s", n.Enum.values)
	}
	if n.Pattern != nil {
		dst = fmt.Appendf(dst, " pattern %q", n.Pattern.text)
	}
	if len(n.Required)+len(n.DependentRequired) > 0 {
		dst = fmt.Appendf(dst, " required %q %q", n.Required, n.DependentRequired) // fmt sorts maps
	}
	for i, limit := range limitsOf(n) {
		if limit != nil {
			dst = fmt.Appendf(dst, " limit %d %x/%x", i, limit.Num(), limit.Denom())
		}
	}
	for i, count := range []*int{n.MinLength, n.MaxLength, n.MinItems, n.MaxItems,
		n.MinContains, n.MaxContains, n.MinProperties, n.MaxProperties} {
		if count != nil {
			dst = fmt.Appendf(dst, " count %d %d", i, *count)
		}
	}
	dst = append(dst, ' ')
	for _, e := range n.edges {
		dst = appendQuoted(append(dst, e.keyword...), e.key)
	}
	return dst
}
