package jsonschema

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
)

// keywordReader fills one node. It skips a malformed keyword, and records it as a flaw. Its methods
// that take a value accept nil, for a keyword that is absent.
type keywordReader struct {
	*compiler
	n node
}

func (k keywordReader) readAll() {
	n := k.n
	if n.source.Scalar == false {
		n.Type = 0
		return
	}
	if reference, ok := k.string(k.get("$ref")); ok {
		n.Ref, n.source.Ref = k.resolve(n, reference)
		if n.resource.draft < 2019 { // $ref hides its siblings
			n.alias = n.Ref != nil
			return
		}
		asserts := func(m Member) bool { return m.Key != "$ref" && n.resource.has(m.Key) }
		n.alias = n.Ref != nil && !slices.ContainsFunc(n.source.Members, asserts)
	}
	n.hasDefault = n.source.Get("default") != nil
	k.readDynamicRef()
	k.readType()
	k.readValues()
	k.readLogic()
	k.readScalars()
	k.readArray()
	k.readObject()
	k.readDependencies()
}

// get returns the value of a keyword, if the dialect has it.
func (k keywordReader) get(keyword string) *Value {
	if v := k.n.source.Get(keyword); v != nil && k.n.resource.has(keyword) {
		return v
	}
	return nil
}

func (k keywordReader) readDynamicRef() {
	reference, found := k.string(k.get("$dynamicRef"))
	_, anchor, _ := strings.Cut(reference, "#")
	if v := k.get("$recursiveRef"); v != nil && !found {
		reference = v.Text()
		found = k.expect(v, reference == "#", `"#"`)
		anchor = recursiveAnchor
	}
	if !found {
		return
	}
	target, _ := k.resolve(k.n, reference)
	if target == nil {
		return
	}
	k.n.DynamicRef = target
	k.enter(target.resource)
	if target.resource.dynamic[anchor] == target {
		k.n.anchor = anchor
	}
}

func (k keywordReader) readType() {
	const want = "null, boolean, integer, number, string, array or object"
	v := k.get("type")
	if v == nil {
		return
	}
	names := v.Items
	if len(names) == 0 {
		names = []*Value{v}
	}
	var allowed kinds
	for _, name := range names {
		kind := typeKinds[name.Text()]
		if kind == 0 && name.Items == nil && k.n.resource.draft < 2019 { // possibly Avro
			abortf("invalid JSON Schema: %s must be %s", k.where(name), want)
		}
		if !k.expect(name, kind != 0, want) {
			return
		}
		allowed |= kind
	}
	k.n.Type = allowed
}

func (k keywordReader) readValues() {
	if v := k.get("enum"); v != nil && k.expect(v, v.Items != nil, "an array") {
		k.n.Enum = k.valueSet(v.Items...)
	}
	if v := k.get("const"); v != nil {
		constant := k.valueSet(v)
		if k.n.Enum != nil && !inSet(k.n.Enum.values, constant.values[0]) {
			constant = k.valueSet()
		}
		k.n.Enum = constant
	}
}

func (k keywordReader) valueSet(items ...*Value) *valueSet {
	k.hold(entryBytes)
	values := make([]string, len(items))
	for i, item := range items {
		x := parseInstance(&k.meter, string(item.append(nil, compact)))
		values[i] = string(x.appendCanonical(nil))
		k.charge(len(x))
		k.release(len(x) * tokenBytes)
		k.hold(20 + textBytes(values[i]))
	}
	return newValueSet(values)
}

func (k keywordReader) readLogic() {
	n := k.n
	n.AllOf = k.schemas(k.get("allOf"))
	n.AnyOf = k.union(k.get("anyOf"))
	n.OneOf = k.union(k.get("oneOf"))
	n.Not = k.schema(k.get("not"))
	n.If = k.schema(k.get("if"))
	if n.If == nil {
		return
	}
	if k.get("if").Scalar != false {
		n.Then = k.schema(k.get("then"))
	}
	if k.get("if").Scalar != true {
		n.Else = k.schema(k.get("else"))
	}
}

func (k keywordReader) readScalars() {
	n := k.n
	n.Minimum, n.ExclusiveMinimum = k.limits(k.get("minimum"), k.get("exclusiveMinimum"))
	n.Maximum, n.ExclusiveMaximum = k.limits(k.get("maximum"), k.get("exclusiveMaximum"))
	v := k.get("multipleOf")
	if factor := k.number(v); factor != nil && k.expect(v, factor.Sign() > 0, "positive") {
		n.MultipleOf = factor
	}
	n.MinLength = k.count(k.get("minLength"))
	n.MaxLength = k.count(k.get("maxLength"))
	if text, ok := k.string(k.get("pattern")); ok {
		n.Pattern = k.pattern(k.get("pattern"), text)
	}
}

// limits reads a pair such as minimum and exclusiveMinimum. In draft 4 the latter is a boolean.
func (k keywordReader) limits(plain, other *Value) (inclusive, exclusive *big.Rat) {
	switch {
	case other.isTrue():
		return nil, k.number(plain)
	case other == nil || other.Scalar == false:
		return k.number(plain), nil
	}
	return k.number(plain), k.number(other)
}

func (k keywordReader) readArray() {
	n := k.n
	n.MinItems = k.count(k.get("minItems"))
	n.MaxItems = k.count(k.get("maxItems"))
	if v := k.get("uniqueItems"); v != nil && v.Scalar != false {
		n.UniqueItems = k.expect(v, v.isTrue(), "a boolean")
	}
	n.PrefixItems = k.schemas(k.get("prefixItems"))
	if v := k.get("items"); itemsIn(v) != nil && n.PrefixItems == nil {
		n.PrefixItems = k.schemas(v)
		if len(v.Items) > 0 {
			n.Items = k.additional(k.get("additionalItems"))
		}
	} else {
		n.Items = k.schema(v)
	}
	n.UnevaluatedItems = k.schema(k.get("unevaluatedItems"))
	n.Contains = k.schema(k.get("contains"))
	if n.Contains != nil {
		n.MinContains = k.count(k.get("minContains"))
		n.MaxContains = k.count(k.get("maxContains"))
	}
}

func (k keywordReader) readObject() {
	n := k.n
	n.MinProperties = k.count(k.get("minProperties"))
	n.MaxProperties = k.count(k.get("maxProperties"))
	n.Required = k.names(k.get("required"))
	if members := k.members(k.get("properties")); len(members) > 0 {
		n.Properties = make(map[string]node, len(members))
		for _, m := range members {
			n.Properties[m.Key] = k.element(m.Value)
		}
	}
	for _, m := range k.members(k.get("patternProperties")) {
		p := patternProperty{k.pattern(m.Value, m.Key), k.element(m.Value)}
		n.PatternProperties = append(n.PatternProperties, p)
	}
	slices.SortFunc(n.PatternProperties,
		func(a, b patternProperty) int { return strings.Compare(a.text, b.text) })
	n.AdditionalProperties = k.additional(k.get("additionalProperties"))
	n.UnevaluatedProperties = k.schema(k.get("unevaluatedProperties"))
	n.PropertyNames = k.schema(k.get("propertyNames"))
}

// readDependencies merges dependencies with the two keywords that replaced it.
func (k keywordReader) readDependencies() {
	lists := slices.Clone(k.members(k.get("dependentRequired")))
	schemas := slices.Clone(k.members(k.get("dependentSchemas")))
	obsolete := k.n.resource.draft >= 2019 && len(lists)+len(schemas) == 0
	for _, m := range k.members(k.get("dependencies")) {
		if m.Value.Items != nil {
			lists = append(lists, m)
		} else {
			schemas = append(schemas, m)
		}
	}
	if len(lists)+len(schemas) == 0 {
		return
	}
	k.hold(2*mapBytes + entryBytes*len(lists))
	n := k.n
	n.obsolete = obsolete
	k.obsolete = k.obsolete || obsolete
	n.DependentRequired = map[string][]string{}
	for _, m := range lists {
		n.DependentRequired[m.Key] = sortedSet(append(k.names(m.Value), n.DependentRequired[m.Key]...))
	}
	n.DependentSchemas = map[string]node{}
	for _, m := range schemas {
		target := k.element(m.Value)
		if other := n.DependentSchemas[m.Key]; other != nil {
			both := k.newNode(n.resource)
			both.AllOf = []node{other, target}
			target = both
		}
		n.DependentSchemas[m.Key] = target
	}
}

// expect records a flaw unless ok is set, which it returns.
func (k keywordReader) expect(v *Value, ok bool, want string) bool {
	if !ok && k.flaw == nil {
		k.flaw = fmt.Errorf("%s must be %s, and has no effect otherwise; correct it", k.where(v), want)
	}
	return ok
}

func (k keywordReader) where(v *Value) string {
	if name := k.n.resource.document.name; name != "" {
		return fmt.Sprintf("%.500s in %.200q", pathOf(v.path()), name)
	}
	return fmt.Sprintf("%.500s", pathOf(v.path()))
}

func (k keywordReader) schema(v *Value) node {
	if v == nil || !k.expect(v, isSchema(v), "an object or a boolean") {
		return nil
	}
	return k.nodeOf(v, k.n.resource)
}

// element is like schema for an item or a member, which keeps its place if it is malformed.
func (k keywordReader) element(v *Value) node {
	if n := k.schema(v); n != nil {
		return n
	}
	return anything
}

func (k keywordReader) additional(v *Value) node {
	if v != nil && v.Scalar == false {
		return nothing
	}
	return k.schema(v)
}

func (k keywordReader) schemas(v *Value) (nodes []node) {
	if v == nil || !k.expect(v, v.Items != nil, "an array") {
		return nil
	}
	k.hold(16 * len(v.Items))
	for _, item := range v.Items {
		nodes = append(nodes, k.element(item))
	}
	return nodes
}

func (k keywordReader) union(v *Value) *union {
	if v == nil || !k.expect(v, len(v.Items) > 0, "an array with an item") {
		return nil
	}
	k.hold(2 * entryBytes)
	return &union{branches: k.schemas(v)}
}

func (k keywordReader) members(v *Value) []Member {
	if v == nil || !k.expect(v, v.Members != nil, "an object") {
		return nil
	}
	k.hold(mapBytes + entryBytes*len(v.Members))
	return v.Members
}

func (k keywordReader) names(v *Value) (names []string) {
	if v == nil || !k.expect(v, v.Items != nil, "an array") {
		return nil
	}
	k.hold(32 * len(v.Items))
	for _, item := range v.Items {
		if name, ok := k.string(item); ok {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

func (k keywordReader) string(v *Value) (string, bool) {
	if v == nil {
		return "", false
	}
	text, ok := v.Scalar.(string)
	return text, k.expect(v, ok, "a string")
}

func (k keywordReader) number(v *Value) *big.Rat {
	if v == nil {
		return nil
	}
	if _, ok := v.Scalar.(json.Number); !k.expect(v, ok, "a number") {
		return nil
	}
	value := rational(parseNumber(v.literal).String())
	k.hold(160 + 24*wordsOf(value) + 2*len(v.literal))
	return value
}

func (k keywordReader) count(v *Value) *int {
	value := k.number(v)
	if value == nil || !k.expect(v, value.IsInt() && value.Sign() >= 0, "a non-negative integer") {
		return nil
	}
	if !value.Num().IsInt64() {
		return new(math.MaxInt)
	}
	return new(int(min(value.Num().Int64(), math.MaxInt)))
}

func (k keywordReader) pattern(v *Value, text string) *pattern {
	p := k.patterns.add(&k.meter, text)
	if p.err != nil && k.flaw == nil {
		k.flaw = fmt.Errorf("%s: %w", k.where(v), p.err)
	}
	return p
}
