package jsonschema

import (
	"cmp"
	"fmt"
	"strings"
)

// marks has a bit for each child of an instance. It is nil if no unevaluatedItems or
// unevaluatedProperties needs it.
type marks []uint64

func (m marks) has(i int) bool { return m[i/64]&(1<<(i%64)) != 0 }

func (m marks) set(i int) {
	if m != nil {
		m[i/64] |= 1 << (i % 64)
	}
}

// applyMarking applies n with marks of its own, because it must not see those of its siblings.
func (v *validator) applyMarking(n node, x instance, outer marks) {
	own := make(marks, (x.count()+63)/64)
	v.hold(8 * len(own))
	v.applyKeywords(n, x, own)
	rest := n.UnevaluatedProperties
	if x.kind() == arrays {
		rest = n.UnevaluatedItems
	}
	for c := range x.children {
		if rest != nil && !own.has(c.index) {
			v.applyToChild(rest, c, own)
		}
	}
	if !v.stopped() {
		for i := range outer {
			outer[i] |= own[i]
		}
	}
	v.release(8 * len(own))
}

func (v *validator) applyToChild(n node, c child, evaluated marks) {
	if n == nil {
		return
	}
	evaluated.set(c.index)
	if !v.explaining {
		v.apply(n, c.value, nil)
		return
	}
	v.path = append(v.path, c)
	v.apply(n, c.value, nil)
	v.path = v.path[:len(v.path)-1]
}

func (v *validator) checkArray(n node, x instance, evaluated marks) {
	count := x.count()
	v.charge(count / 4)
	v.checkCount("Items", count, n.MinItems, n.MaxItems)
	contained := 0
	for c := range x.children {
		if v.stopped() {
			return
		}
		if c.index < len(n.PrefixItems) {
			v.applyToChild(n.PrefixItems[c.index], c, evaluated)
		} else {
			v.applyToChild(n.Items, c, evaluated)
		}
		if n.Contains != nil && v.matches(n.Contains, c.value, nil) {
			contained++
			if n.resource.draft >= 2020 {
				evaluated.set(c.index)
			}
		}
	}
	if n.Contains != nil {
		v.checkCount("Contains", contained, cmp.Or(n.MinContains, new(1)), n.MaxContains)
	}
	if n.UniqueItems && count > 1 {
		v.checkUnique(x)
	}
}

func (v *validator) checkUnique(x instance) {
	before := v.bytes
	positions := map[string]int{}
	for c := range x.children {
		value := string(v.canonical(c.value))
		if first, repeated := positions[value]; repeated {
			if v.fail() {
				v.explain("items at %d and %d are equal", first, c.index)
			}
			break
		}
		v.hold(entryBytes + len(value))
		positions[value] = c.index
	}
	v.release(v.bytes - before)
}

func (v *validator) checkObject(n node, x instance, evaluated marks) {
	count := x.count()
	v.charge(count / 2)
	v.checkCount("Properties", count, n.MinProperties, n.MaxProperties)
	if !v.hasAll(x, n.Required) && v.fail() {
		v.explain("missing %s", v.missing(x, n.Required))
	}
	for c := range x.children {
		if v.stopped() {
			return
		}
		name := c.key.text()
		v.charge(len(name) / 256)
		v.checkProperty(n, c, evaluated)
		if n.PropertyNames != nil && !v.matches(n.PropertyNames, c.key, nil) && v.fail() {
			v.explain("the key %.100q does not match %s", name, locate(n.PropertyNames))
		}
		if n.obsolete && v.skipObsolete {
			continue
		}
		if needed := n.DependentRequired[name]; !v.hasAll(x, needed) && v.fail() {
			v.explain("missing %s, because %.100q is present", v.missing(x, needed), name)
		}
		v.apply(n.DependentSchemas[name], x, evaluated)
	}
}

func (v *validator) checkProperty(n node, c child, evaluated marks) {
	name := c.key.text()
	property, declared := n.Properties[name]
	v.applyToChild(property, c, evaluated)
	for _, p := range n.PatternProperties {
		if p.matches(v.meter, name) {
			declared = true
			v.applyToChild(p.to, c, evaluated)
		}
	}
	switch {
	case declared:
	case n.AdditionalProperties != nothing:
		v.applyToChild(n.AdditionalProperties, c, evaluated)
	case v.fail():
		v.explain("the property %.100q is not declared, and additionalProperties is false", name)
	}
}

// hasAll reports whether an object has all of some sorted names.
func (v *validator) hasAll(x instance, names []string) bool {
	missing := len(names)
	searched := 0
	for c := range x.children {
		if missing == 0 {
			break
		}
		searched++
		if inSet(names, c.key.text()) {
			missing--
		}
	}
	v.charge(searched / 4)
	return missing == 0
}

// missing describes the first few names that an object lacks.
func (v *validator) missing(x instance, names []string) string {
	const listedMax = 20
	v.charge(x.count() + len(names))
	present := map[string]bool{}
	for c := range x.children {
		if inSet(names, c.key.text()) {
			present[c.key.text()] = true
		}
	}
	var listed []string
	for _, name := range names {
		if !present[name] && len(listed) < listedMax {
			quoted := fmt.Sprintf("%.100q", name)
			listed = append(listed, "'"+quoted[1:len(quoted)-1]+"'")
		}
	}
	if len(listed) == 1 {
		return "property " + listed[0]
	}
	return "properties " + strings.Join(listed, ", ")
}
