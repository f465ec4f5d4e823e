package integration

import (
	"encoding/json"
	"maps"

	"odradek/schema"
)

type jsonType struct {
	schema object
	draw   func() (document, meaning any)
}

type jsonGenerator struct {
	*generator
	definitions object
	// ambiguous is set within alternatives, where no single default applies.
	ambiguous bool
}

func jsonSchemaTopic(g *generator, evolves bool) topic {
	j := jsonGenerator{generator: g, definitions: object{}}
	root := j.object(0)
	root.schema["definitions"] = j.definitions
	t := topic{converter: "JsonSchemaConverter", format: schema.JSON}
	t.versions = []string{toJSON(root.schema)}
	if evolves {
		root.schema["properties"].(object)["later"] = object{"type": "string"}
		t.converter += " use.latest.version=true"
		t.versions = append(t.versions, toJSON(root.schema))
	}
	for range recordsPerTopic {
		document, meaning := root.draw()
		t.add([]byte(toJSON(document)), meaning)
	}
	return t
}

func (g jsonGenerator) scalar() jsonType {
	kind := oneOf(g.generator, "string", "string", "integer", "number", "boolean")
	return jsonType{object{"type": kind}, func() (any, any) {
		var v any
		switch {
		case kind == "string":
			v = g.text()
		case kind == "boolean":
			v = g.oneIn(2)
		case g.dares():
			text := oneOf(g.generator, "9007199254740993", "18446744073709551617", "1e400", "5.0", "1E2")
			return json.Number(text), rational(text)
		case kind == "number":
			v = g.finite()
		default:
			n := g.integer(64)
			return n, whole(n)
		}
		return v, v
	}}
}

func (g jsonGenerator) member(depth int) jsonType {
	if depth >= depthMax {
		return g.scalar()
	}
	switch g.IntN(12) {
	case 0:
		return g.object(depth)
	case 1, 2:
		return g.collection(depth)
	case 3, 4:
		null := jsonType{object{"type": "null"}, func() (any, any) { return nil, nil }}
		return g.either(g.member(depth+1), null)
	case 5, 6:
		g.ambiguous = true
		return g.either(g.member(depth+1), g.member(depth+1))
	case 7:
		name := g.typeName()
		t := g.member(depth + 1)
		g.definitions[name] = t.schema
		reference := object{"$ref": "#/definitions/" + name}
		return jsonType{oneOf(g.generator, reference, object{"allOf": []any{reference}}), t.draw}
	case 8:
		document, meaning := g.scalar().draw()
		s := oneOf(g.generator, object{}, object{"const": document}, object{"enum": []any{document, "x"}})
		return jsonType{s, func() (any, any) { return document, meaning }}
	}
	return g.scalar()
}

func (g jsonGenerator) either(a, b jsonType) jsonType {
	s := object{"anyOf": []any{a.schema, b.schema}}
	first, _ := a.schema["type"].(string)
	second, _ := b.schema["type"].(string)
	if first != "" && second != "" && first != second && g.oneIn(2) {
		s = maps.Clone(a.schema)
		maps.Copy(s, b.schema)
		s["type"] = []any{first, second}
	}
	return jsonType{s, func() (any, any) { return oneOf(g.generator, a, b).draw() }}
}

func (g jsonGenerator) collection(depth int) jsonType {
	item := g.member(depth + 1)
	s := oneOf(g.generator, object{"type": "array", "items": item.schema},
		object{"type": "object", "additionalProperties": item.schema})
	return jsonType{s, func() (any, any) {
		elements, members := []any{}, object{}
		var list []any
		var pairs entries
		for _, key := range g.keys() {
			document, meaning := item.draw()
			elements = append(elements, document)
			members[key] = document
			list = append(list, meaning)
			pairs = append(pairs, [2]any{key, meaning})
		}
		if s["type"] == "array" {
			return elements, list
		}
		return members, pairs
	}}
}

func (g jsonGenerator) object(depth int) jsonType {
	names := g.fieldNames(true)
	required := names[:g.IntN(len(names)+1)]
	properties, defaults := object{}, object{}
	var types []jsonType
	for _, name := range names {
		t := g.member(depth + 1)
		s := maps.Clone(t.schema)
		if !g.ambiguous && g.oneIn(2) {
			s["default"], defaults[name] = t.draw()
		}
		properties[name] = s
		types = append(types, t)
	}
	s := object{"type": "object", "properties": properties, "required": required}
	return jsonType{s, func() (any, any) {
		document, meaning := object{}, maps.Clone(defaults)
		for i, name := range names {
			if i < len(required) || !g.oneIn(4) {
				document[name], meaning[name] = types[i].draw()
			}
		}
		if g.dares() && g.oneIn(3) {
			document["undeclared"] = true
			meaning["undeclared"] = true
		}
		return document, meaning
	}}
}
