package jsonschema

import (
	"maps"
	"slices"
)

func (c *checker) checkObject(found *problems, t term, r node) {
	writer, reader := c.objectOf(t), c.ruleOf(r, t, true)
	names := append(reader.names(), writer.declared...)
	bytes := 16*cap(names) + writer.bytes() + reader.bytes()
	c.hold(bytes)
	defer c.release(bytes)
	for _, name := range sortedSet(names) {
		if found.full() {
			return
		}
		c.checkProperty(found, writer, reader, name)
	}
	c.checkUndeclared(found, writer, reader)
	for _, name := range r.Required {
		property := r.Properties[name]
		filled := !c.strict && property != nil && property.hasDefault
		if !writer.requires(name) && !filled {
			c.addf(found, r, "required", "the reader requires the property %.100q, but the writer does "+
				"not; make it optional, or give it a default", name)
		}
	}
	c.checkNames(found, t, writer, r)
	c.checkDependencies(found, t, writer, r)
}

func (c *checker) checkProperty(found *problems, writer object, reader rule, name string) {
	value, path := c.property(writer, name), "properties/"+escapeToken(name)
	targets, rest := c.applied(reader, name)
	for _, target := range targets {
		switch inner := c.check(value, target); {
		case inner == nil:
		case rest && c.kindsOf(target) == 0:
			c.addf(found, reader.node, path, "the writer allows the property %.100q, but the reader does "+
				"not declare it and its %s is false; keep the property", name, reader.keyword)
		case rest:
			c.addf(found, reader.node, path, "the reader does not declare the writer's property %.100q, "+
				"and its %s is stricter", name, reader.keyword)
			found.add(inner)
		case !writer.declares(name) && value.kinds == allKinds:
			c.addf(found, reader.node, path, "the reader declares the property %.100q, but the writer "+
				"does not, and allows any value for it because its additionalProperties is not false; "+
				"only an object with additionalProperties false can gain a property", name)
		default:
			found.add(inner)
		}
	}
}

// checkUndeclared checks the properties that neither side declares.
func (c *checker) checkUndeclared(found *problems, writer object, reader rule) {
	for _, p := range reader.patterns {
		for _, value := range c.undeclared(writer, p.pattern, nil) {
			if inner := c.check(value, p.to); inner != nil {
				c.addf(found, reader.node, "patternProperties", "it cannot be proved that the writer's "+
					"patternProperties and additionalProperties imply the reader's schema for %.200q", p.text)
				found.add(inner)
			}
		}
	}
	for _, value := range c.undeclared(writer, nil, reader.patterns) {
		if inner := c.check(value, reader.rest); inner != nil && c.kindsOf(reader.rest) == 0 {
			c.addf(found, reader.node, reader.keyword, "the writer allows undeclared properties, but the "+
				"reader's %s is false", reader.keyword)
		} else {
			found.add(inner)
		}
	}
}

// checkNames checks propertyNames, minProperties and maxProperties.
func (c *checker) checkNames(found *problems, t term, writer object, r node) {
	if r.PropertyNames == nil && r.MinProperties == nil && r.MaxProperties == nil {
		return
	}
	count := sizeRange(t, propertyKeywords).within(new(len(writer.required)), nil)
	names := everything.only(texts)
	for _, w := range t.nodes {
		names = c.and(names, w.PropertyNames)
	}
	rejected := c.check(names, r.PropertyNames) != nil
	if len(c.undeclared(writer, nil, nil)) == 0 {
		possible := slices.DeleteFunc(slices.Clone(writer.declared),
			func(name string) bool { return c.property(writer, name).kinds == 0 })
		count = count.within(nil, new(len(possible)))
		rejected = rejected && slices.ContainsFunc(possible,
			func(name string) bool { return !c.acceptsName(r.PropertyNames, name) })
	}
	c.checkCounts(found, count, r, propertyKeywords)
	if rejected {
		c.addf(found, r, "propertyNames", "it cannot be proved that the names of the writer's "+
			"properties match the reader's propertyNames")
	}
}

func (c *checker) checkDependencies(found *problems, t term, writer object, r node) {
	dependents := r.DependentRequired
	for _, name := range slices.Sorted(maps.Keys(dependents)) {
		present := append([]string{name}, writer.required...)
		for _, w := range t.nodes {
			present = append(present, w.DependentRequired[name]...)
		}
		c.charge(len(t.nodes) + len(present)*(1+len(dependents[name])/64))
		for _, needed := range dependents[name] {
			if !slices.Contains(present, needed) && !c.empty(c.property(writer, name)) {
				c.addf(found, r, "", "the reader requires the property %.100q if %.100q is present, but "+
					"the writer does not", needed, name)
			}
		}
	}
	for _, e := range r.edges {
		if e.keyword != "dependentSchemas" || c.empty(c.property(writer, e.key)) {
			continue
		}
		with := t
		for _, w := range t.nodes {
			with = c.and(with, w.DependentSchemas[e.key])
		}
		found.add(c.check(with, e.to))
	}
}
