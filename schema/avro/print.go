package avro

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// style selects one of the printed forms of a schema.
type style int

const (
	verbatim   style = iota // Java's Schema.toString
	normalized              // Confluent's normalization
	essential               // only what affects encoding and resolution, and is valid
)

type printer struct {
	out     []byte
	style   style
	known   map[string]bool // the types to print by name; false while the definition is printed
	err     error
	encoder encoder // validates defaults, within one budget for all of them
	// standalone treats imported types like the schema's own.
	standalone bool
}

func newPrinter(style style) *printer {
	return &printer{style: style, known: map[string]bool{}, encoder: encoder{work: workMin}}
}

// format prints a schema. The named types in known appear only by name. The text is complete even
// if there is an error, which means that it would not parse as the same schema.
func format(root *Type, style style, known []string) (string, error) {
	p := newPrinter(style)
	for _, name := range known {
		p.known[name] = true
	}
	p.printType(root, "")
	return string(p.out), p.err
}

func (p *printer) write(s string) { p.out = append(p.out, s...) }

func (p *printer) quote(s string) { p.out = appendJavaString(p.out, s) }

// key begins a member other than the first.
func (p *printer) key(name string) {
	p.write(",")
	p.quote(name)
	p.write(":")
}

func (p *printer) member(name, text string) {
	p.key(name)
	p.quote(text)
}

func (p *printer) array(n int, item func(int)) {
	p.write("[")
	for i := range n {
		p.out = appendComma(p.out, i)
		item(i)
	}
	p.write("]")
}

func (p *printer) printType(t *Type, namespace string) {
	_, known := p.known[t.Name]
	switch {
	case t.Kind == Union:
		p.array(len(t.Branches), func(i int) { p.printType(t.Branches[i], namespace) })
		return
	case t.Kind.primitive() && len(t.Props) == 0:
		p.quote(string(t.Kind))
		return
	case t.Name != "" && known:
		p.printName(t, namespace)
		return
	}
	p.write(`{"type":`)
	if t.isError && p.style == verbatim {
		p.quote("error")
	} else {
		p.quote(string(t.Kind))
	}
	if t.Name != "" {
		p.printDefinition(t, namespace)
	} else if t.Items != nil {
		p.key(itemsAttribute(t.Kind))
		p.printType(t.Items, namespace)
	}
	p.printProps(t.Props, t.logicalProps())
	namespace, _ = splitName(t.Name)
	p.printAliases(t.Aliases, func(alias string) string { return relative(alias, namespace) })
	p.write("}")
}

func (p *printer) printName(t *Type, namespace string) {
	p.quote(relative(t.Name, namespace))
	if namespace == "" || t.Name != t.ShortName() {
		return
	}
	// Avro has no notation for the empty namespace. Java falls back to it if only that type's
	// definition has ended; the Go library, if the other's has not begun.
	ended, begun := p.known[qualify(t.Name, namespace)]
	if !p.known[t.Name] || ended || begun && p.style == essential {
		p.err = fmt.Errorf("the use of %s within namespace %q is ambiguous; give it a namespace",
			t, namespace)
	}
}

// relative returns the shortest way to refer to a type from a namespace.
func relative(full, namespace string) string {
	own, short := splitName(full)
	kind := Kind(short)
	if own != namespace || kind.primitive() ||
		slices.Contains([]Kind{Record, Enum, Fixed, Array, Map, Union}, kind) {
		return full
	}
	return short
}

func (p *printer) printDefinition(t *Type, enclosing string) {
	p.known[t.Name] = false
	defer func() { p.known[t.Name] = true }()
	namespace, short := splitName(t.Name)
	p.member("name", short)
	if namespace != enclosing {
		p.member("namespace", namespace)
	}
	if t.Doc != nil && (p.style == verbatim || p.style == normalized && *t.Doc != "") {
		p.member("doc", *t.Doc)
	}
	switch t.Kind {
	case Record:
		p.key("fields")
		taken := map[string]bool{}
		p.array(len(t.Fields), func(i int) { p.printField(t, t.Fields[i], taken) })
	case Enum:
		p.key("symbols")
		p.array(len(t.Symbols), func(i int) { p.quote(t.Symbols[i]) })
		if t.Default != "" {
			p.member("default", t.Default)
		}
	default:
		p.key("size")
		p.write(strconv.Itoa(t.Size))
	}
}

// printField prints a field of a record. It keeps the aliases of the earlier fields in taken.
func (p *printer) printField(record *Type, f *Field, taken map[string]bool) {
	namespace, _ := splitName(record.Name)
	p.write(`{"name":`)
	p.quote(f.Name)
	p.key("type")
	p.printType(f.Type, namespace)
	if f.Doc != nil && p.style != essential {
		p.member("doc", *f.Doc)
	}
	if f.Default != nil && (p.style != essential || p.encoder.fallback(f) == nil) {
		p.key("default")
		v := *f.Default
		if p.style == normalized {
			if p.standalone || !record.imported { // otherwise it must stay equal to the reference's
				v = typedDefault(f.Type, v)
			}
			v = sorted(v)
		}
		p.out = appendValue(p.out, v)
	}
	if f.order != "" {
		p.member("order", f.order)
	}
	aliases := f.Aliases
	if p.style == essential {
		aliases = slices.DeleteFunc(slices.Clone(aliases), func(alias string) bool {
			_, collides := record.index[alias]
			collides, taken[alias] = collides || taken[alias], true
			return collides
		})
	}
	p.printAliases(aliases, func(alias string) string { return alias })
	p.printProps(f.Props, nil)
	p.write("}")
}

func (p *printer) printAliases(aliases []string, shorten func(string) string) {
	if len(aliases) == 0 {
		return
	}
	aliases = slices.Clone(aliases)
	if p.style == normalized {
		slices.Sort(aliases)
	}
	for i, alias := range aliases {
		aliases[i] = shorten(alias)
	}
	aliases = distinct(aliases)
	p.key("aliases")
	p.array(len(aliases), func(i int) { p.quote(aliases[i]) })
}

// printProps prints properties. Those that are named in logical define a valid logical type.
func (p *printer) printProps(props Object, logical []string) {
	if p.style != verbatim {
		var chosen Object
		for _, name := range logical {
			chosen = append(chosen, Member{name, *props.Get(name)})
		}
		if p.style == normalized {
			chosen = append(chosen, sorted(Value{Members: properties(props, logical)}).Members...)
		}
		props = chosen
	}
	for _, m := range props {
		p.key(m.Name)
		p.out = appendValue(p.out, m.Value)
	}
}

// sorted returns a copy of v in which all members are sorted by name.
func sorted(v Value) Value {
	v.Items, v.Members = slices.Clone(v.Items), slices.Clone(v.Members)
	for i, item := range v.Items {
		v.Items[i] = sorted(item)
	}
	for i, m := range v.Members {
		v.Members[i].Value = sorted(m.Value)
	}
	slices.SortFunc(v.Members, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	return v
}

// typedDefault returns a copy of a default in which floats and doubles are rounded to their type.
func typedDefault(t *Type, v Value) Value {
	if t.Kind == Union && len(t.Branches) > 0 {
		t = t.Branches[0]
	}
	v.Items, v.Members = slices.Clone(v.Items), slices.Clone(v.Members)
	switch {
	case v.Shape == JSONNumber && t.Kind.floating():
		f, _ := strconv.ParseFloat(v.Text, t.bits())
		if v.Text == "-0" {
			f = 0
		}
		if !math.IsInf(f, 0) {
			return floatValue(f, t.bits())
		}
	case t.Kind == Array:
		for i, item := range v.Items {
			v.Items[i] = typedDefault(t.Items, item)
		}
	case t.Kind == Map || t.Kind == Record:
		for i, m := range v.Members {
			if t.Kind == Map {
				v.Members[i].Value = typedDefault(t.Items, m.Value)
			} else if position, ok := t.index[m.Name]; ok {
				v.Members[i].Value = typedDefault(t.Fields[position].Type, m.Value)
			}
		}
	}
	return v
}
