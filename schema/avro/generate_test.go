package avro

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

type (
	object = map[string]any
	raw    = json.RawMessage
)

// generator writes schemas from few names, so that they often collide and nearly match.
type generator struct {
	*rand.Rand
	names []string // the full names that may be referred to
}

func newGenerator(seed int) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// maybe sets an attribute in one of n calls.
func (g *generator) maybe(n int, o object, name string, choices ...any) {
	if g.oneIn(n) {
		o[name] = pick(g, choices...)
	}
}

func (g *generator) literal() any {
	return raw(pick(g, `null`, `null`, `true`, `0`, `-7`, `9007199254740993`, `1.10`, `1e10`, `25e-5`,
		`""`, `"A"`, `"1.5"`, `"NaN"`, `"\u00ff\n\"/"`, `[]`, `[1,2.0]`, `{}`, `{"z":1,"a":{"b":null}}`))
}

func (g *generator) primitive() any {
	kind := pick(g, "null", "boolean", "int", "long", "float", "double", "bytes", "string")
	if !g.oneIn(3) {
		return kind
	}
	o := object{"type": kind}
	switch kind {
	case "int":
		g.maybe(1, o, "logicalType", "date", "time-millis", "timestamp-millis")
	case "long":
		g.maybe(1, o, "logicalType", "time-micros", "timestamp-millis", "timestamp-nanos",
			"local-timestamp-micros")
	default:
		g.logical(o)
	}
	return g.decorate(o)
}

func (g *generator) logical(o object) {
	g.maybe(2, o, "logicalType", "decimal", "decimal", "uuid", "duration", "custom")
	if o["logicalType"] == "decimal" {
		g.maybe(1, o, "precision", 2, 4, 20, 0)
		g.maybe(2, o, "scale", 0, 2, 3)
	}
}

func (g *generator) decorate(o object) object {
	g.maybe(8, o, "doc", "", "a\tb é", nil)
	g.maybe(8, o, "connect.name", g.literal())
	g.maybe(8, o, "x", g.literal())
	return o
}

func (g *generator) schema(depth int, namespace string) any {
	switch n := g.IntN(10); {
	case n == 0 && len(g.names) > 0, n == 1 && len(g.names) > 1:
		return pick(g, relative(pick(g, g.names...), namespace), pick(g, g.names...))
	case depth == 0 || n < 3:
		return g.primitive()
	case n == 3:
		return g.decorate(object{"type": "array", "items": g.schema(depth-1, namespace)})
	case n == 4:
		return g.decorate(object{"type": "map", "values": g.schema(depth-1, namespace)})
	case n < 8:
		branches := pick(g, []any{}, []any{"null"})
		for range 1 + g.IntN(3) {
			branch := g.schema(depth-1, namespace)
			if _, nested := branch.([]any); !nested {
				branches = append(branches, branch)
			}
		}
		return branches
	}
	return g.named(pick(g, "record", "record", "enum", "fixed"), depth, namespace)
}

func (g *generator) named(kind string, depth int, namespace string) object {
	name := fmt.Sprintf("%s%s%d", pick(g, "", "", "", "m."), pick(g, "T", "U"), g.IntN(9))
	o := g.decorate(object{"type": kind, "name": name})
	if g.oneIn(3) {
		namespace = pick(g, "", "n", "m", "db-1.public")
		o["namespace"] = namespace
	}
	g.maybe(6, o, "aliases", []string{"T0"}, []string{"n.U1", "Old"}, []string{"Old", "m.Old"})
	full := qualify(name, namespace)
	g.names = append(g.names, full)
	namespace, _ = splitName(full)
	switch kind {
	case "enum":
		o["symbols"] = g.symbols()
		g.maybe(3, o, "default", "A")
	case "fixed":
		o["size"] = pick(g, 0, 2, 12, 16)
		g.logical(o)
	default:
		fields := []any{}
		for _, i := range g.Perm(4)[:g.IntN(5)] {
			fields = append(fields, g.field([]string{"a", "b", "int", "T0"}[i], depth-1, namespace))
		}
		o["fields"] = fields
	}
	return o
}

func (g *generator) symbols() []string {
	return pick(g, []string{"A"}, []string{"B", "A"}, []string{"A", "B", "NaN"})
}

func (g *generator) field(name string, depth int, namespace string) object {
	o := g.decorate(object{"name": name, "type": g.schema(depth, namespace)})
	g.maybe(3, o, "default", g.literal())
	g.maybe(10, o, "order", "ascending", "descending", "IGNORE")
	g.maybe(20, o, "aliases", []string{"old", "c"}, []string{"b"})
	return o
}

// mutate returns a copy of a schema in which about one in n parts has changed.
func (g *generator) mutate(v any, n int) any {
	if g.oneIn(2 * n) {
		return pick(g, g.primitive(), g.primitive(), g.schema(1, ""), any([]any{"null", v}))
	}
	switch v := v.(type) {
	case []any:
		return g.mutateList(v, n, g.primitive(), func(v any) any { return g.mutate(v, n) })
	case object:
		o := maps.Clone(v)
		for _, attribute := range []string{"items", "values"} {
			if inner, ok := o[attribute]; ok {
				o[attribute] = g.mutate(inner, n)
			}
		}
		if fields, ok := o["fields"].([]any); ok {
			o["fields"] = g.mutateList(fields, n, g.field("c", 1, ""), func(v any) any {
				f := maps.Clone(v.(object))
				f["type"] = g.mutate(f["type"], n)
				g.rename(f, n, "renamed")
				return f
			})
		}
		if o["symbols"] != nil {
			g.maybe(2, o, "symbols", g.symbols())
		}
		if o["size"] != nil {
			g.maybe(n, o, "size", 2, 16)
		}
		if o["name"] != nil {
			g.rename(o, n, "Renamed")
			g.maybe(2*n, o, "namespace", "", "n", "m")
		}
		return o
	}
	return v
}

func (g *generator) rename(o object, n int, name string) {
	if g.oneIn(n) {
		g.maybe(2, o, "aliases", []any{o["name"]})
		o["name"] = name
	}
}

func (g *generator) mutateList(old []any, n int, extra any, mutate func(any) any) []any {
	items := []any{}
	for _, item := range old {
		if !g.oneIn(2 * n) {
			items = append(items, mutate(item))
		}
	}
	if g.oneIn(n) {
		items = append(items, extra)
	}
	if g.oneIn(n) { // this also puts references before definitions
		slices.Reverse(items)
	}
	return items
}

// text prints a schema with its attributes in any order.
func (g *generator) text(v any) string {
	var parts []string
	switch v := v.(type) {
	case object:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, g.text(name)+":"+g.text(v[name]))
		}
		g.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		return "{" + strings.Join(parts, pick(g, ",", ",", ",", ", ", ",/**/")) + "}"
	case []any:
		for _, item := range v {
			parts = append(parts, g.text(item))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	text, _ := json.Marshal(v)
	return string(text)
}

// example is two versions of a schema, and a value of the first.
type example struct {
	Imports []string `json:",omitempty"`
	A, B    string   `json:",omitempty"`
	Payload []byte   `json:",omitempty"`
}

func (g *generator) example() (e example) {
	if g.oneIn(4) {
		e.Imports = []string{g.text(g.named(pick(g, "record", "enum"), 2, ""))}
	}
	var a any = g.named("record", 2+g.IntN(3), "")
	if g.oneIn(4) {
		g.names = g.names[:0]
		a = g.schema(3, "")
	}
	e.A, e.B = g.text(a), g.text(g.mutate(a, pick(g, 3, 8)))
	if s, err := e.parse(e.A); err == nil {
		e.Payload, _ = g.payload(nil, s.root, 0)
	}
	return e
}

// payload appends the shortest encoding of a value. It fails if the value becomes too deep.
func (g *generator) payload(dst []byte, t *Type, depth int) (_ []byte, ok bool) {
	long := func(n int64) []byte { return binary.AppendVarint(dst, n) }
	text := func(s string) []byte { return append(long(int64(len(s))), s...) }
	f := pick(g, 0, math.Copysign(0, -1), 0.1, 7, 1e30, g.NormFloat64(), math.Inf(-1),
		math.Float64frombits(0x7ff8<<48))
	var parts []*Type
	switch t.Kind {
	case Boolean:
		dst = append(dst, byte(g.IntN(2)))
	case Int, Long:
		dst = long(int64(g.Uint64()) >> (64 - t.bits() + pick(g, 0, g.IntN(t.bits()))))
	case Float:
		dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(f)))
	case Double:
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(f))
	case String:
		dst = text(pick(g, "", "A", "NaN", "2024-01-01", "\x00\x1b\u009b\"\\é😀\uFFFD"))
	case Bytes:
		dst = text(pick(g, "", "A", "\x00", "\xff", "\x00\x80", "\x80\x00\x01"))
	case Fixed:
		dst = append(dst, strings.Repeat(pick(g, "\x00", "\xff", "\x01"), t.Size)...)
	case Enum, Union:
		if len(t.index) == 0 {
			return nil, false
		}
		i := g.IntN(len(t.index))
		if dst = long(int64(i)); t.Kind == Union {
			parts = t.Branches[i : i+1]
		}
	case Record:
		for _, f := range t.Fields {
			parts = append(parts, f.Type)
		}
	case Array, Map:
		keys := pick(g, nil, []string{"map"}, []string{"null"}, []string{"a", "int"})
		if len(keys) > 0 {
			dst = long(int64(len(keys)))
		}
		for _, key := range keys {
			if t.Kind == Map {
				dst = text(key)
			}
			if dst, ok = g.nested(dst, []*Type{t.Items}, depth); !ok {
				return nil, false
			}
		}
		dst = long(0)
	}
	return g.nested(dst, parts, depth)
}

func (g *generator) nested(dst []byte, parts []*Type, depth int) (_ []byte, ok bool) {
	for _, part := range parts {
		if depth == 12 {
			return nil, false
		}
		if dst, ok = g.payload(dst, part, depth+1); !ok {
			return nil, false
		}
	}
	return dst, true
}
