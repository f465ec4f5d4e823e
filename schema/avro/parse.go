package avro

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"odradek/schema"
)

// The limits on one name, and on all full names, each of which holds a copy of its namespace.
const (
	nameBytesMax  = 1000
	namesBytesMax = 16 << 20
)

// The attributes that are not properties.
var (
	typeAttributes = []string{
		"type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "size", "symbols",
	}
	enumAttributes  = append([]string{"default"}, typeAttributes...)
	fieldAttributes = []string{"type", "name", "doc", "aliases", "default", "order"}
)

// parser parses a schema after its imports.
type parser struct {
	types     map[string]*Type // by full name; Kind is empty until the definition has ended
	forward   []*Type          // the types that were used before that
	unions    []*Type
	importing bool
	stored    bool // see schema.Source
	names     int  // bytes
	bytes     int  // the memory of the texts and the types
}

func (p *parser) parse(text string) (*Type, error) {
	p.bytes += 2 * len(text) // the values refer to a copy, and those with escapes have their own
	if p.stored {
		text = firstValue(text)
	}
	v, err := parseJSON(text, schema.NestingMax, false)
	if err != nil {
		return nil, err
	}
	root, err := p.parseType(&v, "")
	if err != nil {
		return nil, err
	}
	for _, t := range p.forward {
		if t.Kind == "" {
			return nil, fmt.Errorf("unknown type %q; define it, or add a reference to its schema", t.Name)
		}
	}
	for _, t := range p.unions {
		for _, branch := range t.Branches {
			t.shapes[branch.shape()]++
		}
	}
	p.forward, p.unions = nil, nil
	return root, nil
}

func (p *parser) parseType(v *Value, namespace string) (*Type, error) {
	t, err := p.buildType(v, namespace)
	if err != nil {
		return nil, err
	}
	if t.Name == "" { // define counts the others
		p.bytes += t.memoryBytes()
	}
	if p.bytes+p.names > schema.ParsedBytesMax {
		return nil, errMemory
	}
	return t, nil
}

func (p *parser) buildType(v *Value, namespace string) (*Type, error) {
	switch v.Shape {
	case JSONString:
		return p.find(v.Text, namespace)
	case JSONArray:
		return p.parseUnion(v.Items, namespace)
	case JSONObject:
	default:
		return nil, fmt.Errorf("a type must be a string, an object or an array, not %s", v.Shape)
	}
	o := v.Members
	kind, ok := o.Text("type")
	if !ok {
		return nil, errors.New(`the object of a type needs a string in "type"`)
	}
	t := &Type{Kind: Kind(kind), Props: properties(o, typeAttributes)}
	var err error
	switch t.Kind {
	case "error":
		t.Kind, t.isError = Record, true
		return p.parseNamed(t, o, namespace)
	case Record, Enum, Fixed:
		return p.parseNamed(t, o, namespace)
	case Array, Map:
		items := o.Get(itemsAttribute(t.Kind))
		if items == nil {
			return nil, fmt.Errorf("the %s lacks %q", kind, itemsAttribute(t.Kind))
		}
		t.Items, err = p.parseType(items, namespace)
	default:
		if !t.Kind.primitive() {
			return p.find(kind, namespace)
		}
		t.setLogical()
	}
	return t, err
}

func itemsAttribute(k Kind) string {
	if k == Map {
		return "values"
	}
	return "items"
}

// find returns the type with a name. Its definition may follow.
func (p *parser) find(name, namespace string) (*Type, error) {
	if Kind(name).primitive() {
		return &Type{Kind: Kind(name)}, nil
	}
	full := name
	if !strings.Contains(name, ".") {
		full = qualify(name, namespace)
	}
	if err := p.count(full); err != nil {
		return nil, err
	}
	for _, candidate := range []string{full, name} {
		if t := p.types[candidate]; t != nil && t.Kind != "" {
			return t, nil
		}
	}
	if p.types[full] == nil {
		p.types[full] = &Type{Name: full}
		p.forward = append(p.forward, p.types[full])
	}
	return p.types[full], nil
}

func (p *parser) parseUnion(branches []Value, namespace string) (*Type, error) {
	t := &Type{Kind: Union, index: map[string]int{}}
	for i := range branches {
		branch, err := p.parseType(&branches[i], namespace)
		if err != nil {
			return nil, err
		}
		if branch.Kind == Union {
			return nil, errors.New("a union cannot directly contain a union")
		}
		if !t.add(branch.tag()) {
			return nil, fmt.Errorf("the union contains %q twice", branch.tag())
		}
		t.Branches = append(t.Branches, branch)
	}
	p.unions = append(p.unions, t)
	return t, nil
}

// add gives the next position to a field, a symbol or a branch, unless its name is taken.
func (t *Type) add(name string) bool {
	_, taken := t.index[name]
	if !taken {
		t.index[name] = len(t.index)
	}
	return !taken
}

func (p *parser) parseNamed(t *Type, o Object, namespace string) (*Type, error) {
	name, ok := o.Text("name")
	if !ok {
		return nil, fmt.Errorf(`the %s needs a string in "name"`, t.Kind)
	}
	if own, ok := o.Text("namespace"); ok {
		namespace = own
	}
	t.Name, t.Doc, t.imported = qualify(name, namespace), doc(o), p.importing
	namespace, short := splitName(t.Name)
	if err := cmp.Or(p.count(t.Name), p.checkName(short)); err != nil {
		return nil, err
	}
	if Kind(t.Name).primitive() {
		return nil, fmt.Errorf("the %s cannot have the name of the primitive type %s", t.Kind, t.Name)
	}
	var err error
	expand := func(alias string) string { return qualify(alias, namespace) }
	if t.Aliases, err = p.aliases(o, expand); err != nil {
		return nil, err
	}
	switch t.Kind {
	case Record:
		err = p.parseFields(t, o.Get("fields"), namespace)
	case Enum:
		err = p.parseSymbols(t, o)
	default:
		if t.Size, ok = integer(o.Get("size")); !ok || t.Size < 0 {
			err = fmt.Errorf(`fixed %q needs a non-negative integer in "size"`, t.Name)
		}
		t.setLogical()
	}
	if err != nil {
		return nil, err
	}
	return p.define(t)
}

// define returns the shared Type for a definition. A repeated definition must equal the first.
func (p *parser) define(t *Type) (*Type, error) {
	p.bytes += t.memoryBytes()
	switch first := p.types[t.Name]; {
	case first == nil:
		p.types[t.Name] = t
	case first.Kind == "":
		*first = *t
	case !sameDefinition(first, t):
		return nil, fmt.Errorf("the type %q has two different definitions", t.Name)
	}
	return p.types[t.Name], nil
}

// sameDefinition ignores documentation, aliases and the default of an enum, as Java does.
func sameDefinition(a, b *Type) bool {
	sameType := func(a, b *Type) bool {
		return a == b || a != nil && b != nil && a.Name == "" && b.Name == "" && sameDefinition(a, b)
	}
	sameProps := func(a, b Object) bool {
		return sorted(Value{Shape: JSONObject, Members: a}).String() ==
			sorted(Value{Shape: JSONObject, Members: b}).String()
	}
	sameField := func(a, b *Field) bool {
		return a.Name == b.Name && a.order == b.order && sameProps(a.Props, b.Props) &&
			sameType(a.Type, b.Type) && (a.Default == nil) == (b.Default == nil) &&
			(a.Default == nil || sorted(*a.Default).String() == sorted(*b.Default).String())
	}
	return a.Kind == b.Kind && a.Size == b.Size && slices.Equal(a.Symbols, b.Symbols) &&
		sameProps(a.Props, b.Props) && sameType(a.Items, b.Items) &&
		slices.EqualFunc(a.Branches, b.Branches, sameType) &&
		slices.EqualFunc(a.Fields, b.Fields, sameField)
}

func (p *parser) parseFields(t *Type, fields *Value, namespace string) error {
	if fields == nil || fields.Shape != JSONArray {
		return fmt.Errorf(`record %q needs an array in "fields"`, t.Name)
	}
	t.index = make(map[string]int, len(fields.Items))
	for i, v := range fields.Items {
		name, ok := v.Members.Text("name")
		if !ok {
			return fmt.Errorf(`field %d of record %q needs a string in "name"`, i+1, t.Name)
		}
		if err := p.checkName(name); err != nil {
			return fmt.Errorf("field %d of record %q: %w", i+1, t.Name, err)
		}
		if !t.add(name) {
			return fmt.Errorf("record %q has the field %s twice", t.Name, name)
		}
		f := &Field{Name: name}
		if err := p.parseField(f, v.Members, namespace); err != nil {
			return at("."+name, err)
		}
		t.Fields = append(t.Fields, f)
	}
	return nil
}

func (p *parser) parseField(f *Field, o Object, namespace string) (err error) {
	f.Doc, f.Props = doc(o), properties(o, fieldAttributes)
	if o.Get("type") == nil {
		return errors.New(`the field lacks "type"`)
	}
	if f.Type, err = p.parseType(o.Get("type"), namespace); err != nil {
		return err
	}
	if order := o.Get("order"); order != nil {
		switch name := strings.ToLower(order.Text); name {
		case "ascending":
		case "descending", "ignore":
			f.order = name
		default:
			return errors.New(`"order" must be "ascending", "descending" or "ignore"`)
		}
	}
	if v := o.Get("default"); v != nil {
		f.Default = new(*v)
		if v.Shape == JSONString && f.Type.Kind.floating() {
			if *f.Default, err = quotedFloat(v.Text); err != nil {
				return err
			}
		}
	}
	f.Aliases, err = p.aliases(o, func(s string) string { return s })
	return err
}

var javaFloat = regexp.MustCompile(`^[+-]?(NaN|Infinity|(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?[fFdD]?)$`)

// quotedFloat converts the default of a float or a double that is written as a string.
func quotedFloat(text string) (Value, error) {
	text = strings.TrimSpace(text)
	if !javaFloat.MatchString(text) {
		return Value{}, fmt.Errorf("the default %.40q is not a number", text)
	}
	if strings.HasSuffix(text, "NaN") {
		text = "NaN"
	}
	f, _ := strconv.ParseFloat(strings.TrimRight(text, "fFdD"), 64) // infinite if out of range
	return floatValue(f, 64), nil
}

func (p *parser) parseSymbols(t *Type, o Object) error {
	symbols := o.Get("symbols")
	if symbols == nil || symbols.Shape != JSONArray {
		return fmt.Errorf(`enum %q needs an array in "symbols"`, t.Name)
	}
	t.Props, t.index = properties(o, enumAttributes), make(map[string]int, len(symbols.Items))
	for _, v := range symbols.Items {
		if v.Shape != JSONString {
			return fmt.Errorf("a symbol of enum %q is %s, not a string", t.Name, v.Shape)
		}
		if err := p.checkName(v.Text); err != nil {
			return fmt.Errorf("a symbol of enum %q: %w", t.Name, err)
		}
		if !t.add(v.Text) {
			return fmt.Errorf("enum %q has the symbol %s twice", t.Name, v.Text)
		}
		t.Symbols = append(t.Symbols, v.Text)
	}
	symbol, ok := o.Text("default")
	switch _, known := t.index[symbol]; {
	case known:
		t.Default = symbol
	case ok && !p.stored: // before Avro 1.9, it was an ordinary property
		return fmt.Errorf("the default %.40q is not a symbol of enum %q", symbol, t.Name)
	}
	return nil
}

func (p *parser) checkName(name string) error {
	if len(name) > nameBytesMax {
		return errLongName(name)
	}
	if p.stored && name != "" && !strings.ContainsFunc(name, unicode.IsControl) {
		return nil
	}
	if !javaName.MatchString(name) || strings.ContainsFunc(name, isSupplementary) {
		return fmt.Errorf("invalid name %.100q: use letters, digits and _, and no digit first", name)
	}
	return nil
}

var javaName = regexp.MustCompile(`^[\pL_][\pL\p{Nd}_]*$`)

// isSupplementary reports whether Java sees r as two characters, neither of them a letter.
func isSupplementary(r rune) bool { return utf16.RuneLen(r) == 2 }

func (p *parser) count(name string) error {
	if len(name) > nameBytesMax {
		return errLongName(name)
	}
	if p.names += len(name); p.names > namesBytesMax {
		return fmt.Errorf("the full names have more than %d bytes in all", namesBytesMax)
	}
	return nil
}

func errLongName(name string) error {
	return fmt.Errorf("the name %.40q... has more than %d bytes", name, nameBytesMax)
}

func (p *parser) aliases(o Object, expand func(string) string) (names []string, err error) {
	v := o.Get("aliases")
	if v == nil {
		return nil, nil
	}
	notString := func(v Value) bool { return v.Shape != JSONString }
	if v.Shape != JSONArray || slices.ContainsFunc(v.Items, notString) {
		return nil, errors.New(`"aliases" must be an array of strings`)
	}
	for _, item := range v.Items {
		name := expand(item.Text)
		if err := p.count(name); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return distinct(names), nil
}

// distinct removes repetitions in place.
func distinct(names []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(names, func(name string) bool {
		repeated := seen[name]
		seen[name] = true
		return repeated
	})
}

func doc(o Object) *string {
	if text, ok := o.Text("doc"); ok {
		return &text
	}
	return nil
}

func properties(o Object, attributes []string) (props Object) {
	for _, m := range o {
		if !slices.Contains(attributes, m.Name) {
			props = append(props, m)
		}
	}
	return props
}

// integer returns the value of a 32-bit integer literal.
func integer(v *Value) (int, bool) {
	if v == nil || v.Shape != JSONNumber {
		return 0, false
	}
	n, err := strconv.ParseInt(v.Text, 10, 32)
	return int(n), err == nil
}
