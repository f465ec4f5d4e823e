package integration

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

// avroType is a writer's type, and a later version that can read it.
type avroType struct {
	writer, reader any
	branch         string // the reader's name for it in a union
	fallback       any    // a valid default, or nil
	draw           func() (payload []byte, meaning any)
}

type avroGenerator struct {
	*generator
	evolves bool
}

func avroTopic(g *generator, evolves bool) topic {
	root := avroGenerator{g, evolves}.record(0)
	t := topic{converter: "AvroConverter", format: schema.Avro}
	t.versions = []string{toJSON(root.writer)}
	if evolves {
		t.converter += " use.latest.version=true"
		t.versions = append(t.versions, toJSON(root.reader))
	}
	for range recordsPerTopic {
		t.add(root.draw())
	}
	return t
}

func zigzag[N int | int64](n N) []byte { return binary.AppendVarint(nil, int64(n)) }

func sized[T string | []byte](content T) []byte { return append(zigzag(len(content)), content...) }

func (g avroGenerator) primitive(kind string) avroType {
	t := avroType{writer: kind, reader: kind, branch: kind}
	t.fallback = object{"int": 7, "long": 7, "double": 7, "string": "7", "boolean": true}[kind]
	wider := map[string]string{"int": "long", "float": "double", "string": "bytes"}[kind]
	if g.evolves && wider != "" && g.oneIn(2) {
		t.reader = wider
		t.branch = wider
	}
	t.draw = func() ([]byte, any) {
		switch kind {
		case "int", "long":
			n := g.integer(map[string]int{"int": 32, "long": 64}[kind])
			return zigzag(n), whole(n)
		case "float":
			f := g.float32()
			return binary.LittleEndian.AppendUint32(nil, math.Float32bits(f)), f
		case "double":
			f := g.float()
			return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)), f
		case "boolean":
			n := g.IntN(2)
			return []byte{byte(n)}, n == 1
		case "bytes":
			raw := g.bytes(g.IntN(5))
			return sized(raw), raw
		}
		text := g.rawText()
		if t.branch == "bytes" {
			return sized(text), []byte(text)
		}
		return sized(text), text
	}
	return t
}

var avroTimes = []timeType{
	{"date", "date", day, 32},
	{"time-millis", "clock", time.Millisecond, 32},
	{"time-micros", "clock", time.Microsecond, 64},
	{"timestamp-millis", "instant", time.Millisecond, 64},
	{"timestamp-micros", "instant", time.Microsecond, 64},
	{"timestamp-nanos", "instant", time.Nanosecond, 64},
	{"local-timestamp-millis", "local", time.Millisecond, 64},
	{"local-timestamp-micros", "local", time.Microsecond, 64},
	{"local-timestamp-nanos", "local", time.Nanosecond, 64},
}

func (g avroGenerator) logical() avroType {
	size, precision, scale := g.decimalType()
	var s object
	var draw func() ([]byte, any)
	switch g.IntN(10) {
	case 0:
		s = object{"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": scale}
		draw = func() ([]byte, any) {
			raw := g.bytes(size)
			return sized(raw), scaled{raw, scale}.value()
		}
	case 1:
		s = object{"size": size + 2, "logicalType": "decimal", "precision": precision, "scale": scale}
		draw = func() ([]byte, any) {
			raw := g.bytes(size)
			sign := byte(int8(raw[0]) >> 7)
			return append([]byte{sign, sign}, raw...), scaled{raw, scale}.value()
		}
	case 2:
		s = object{"type": "bytes", "logicalType": "big-decimal"}
		draw = func() ([]byte, any) {
			d := scaled{g.bytes(size), g.IntN(40) - 10}
			return sized(append(sized(d.unscaled), zigzag(d.scale)...)), d
		}
	case 3:
		s = object{"size": 16, "logicalType": "uuid"}
		draw = func() ([]byte, any) {
			id := g.uuid()
			return suite.Must(hex.DecodeString(strings.ReplaceAll(id, "-", ""))), id
		}
	case 4:
		s = object{"size": 12, "logicalType": "duration"}
		draw = func() ([]byte, any) {
			raw := g.bytes(12)
			part := func(i int) any { return whole(int64(binary.LittleEndian.Uint32(raw[4*i:]))) }
			return raw, object{"months": part(0), "days": part(1), "milliseconds": part(2)}
		}
	default:
		t := oneOf(g.generator, avroTimes...)
		s = object{"type": map[int]string{32: "int", 64: "long"}[t.bits], "logicalType": t.name}
		draw = func() ([]byte, any) {
			n, meaning := g.moment(t)
			return zigzag(n), meaning
		}
	}
	if s["size"] != nil {
		s["type"] = "fixed"
		return g.named(s, maps.Clone(s), draw)
	}
	return avroType{writer: s, reader: s, branch: s["type"].(string), draw: draw}
}

// name names a type or a field. The writer may have an earlier name.
func (g avroGenerator) name(writer, reader object, name string) {
	writer["name"] = name
	reader["name"] = name
	if g.evolves && g.oneIn(2) {
		writer["name"] = name + "_old"
		reader["aliases"] = []any{writer["name"]}
	}
}

func (g avroGenerator) named(writer, reader object, draw func() ([]byte, any)) avroType {
	name := g.typeName()
	g.name(writer, reader, "shop."+name)
	return avroType{writer: writer, reader: reader, branch: name, draw: draw}
}

func (g avroGenerator) enum() avroType {
	symbols := []string{"NEW", "null", "PAID"}
	reader := object{"type": "enum", "symbols": g.some(symbols, len(symbols)), "default": "NEW"}
	return g.named(object{"type": "enum", "symbols": symbols}, reader, func() ([]byte, any) {
		i := g.IntN(len(symbols))
		return zigzag(i), symbols[i]
	})
}

// single returns any type but a union.
func (g avroGenerator) single(depth int) avroType {
	switch choice := g.IntN(10); {
	case choice == 0 && depth < depthMax:
		return g.record(depth)
	case choice == 1 && depth < depthMax:
		return g.collection("array", "items", depth)
	case choice == 2 && depth < depthMax:
		return g.collection("map", "values", depth)
	case choice == 3:
		return g.enum()
	case choice < 7:
		return g.logical()
	}
	kind := oneOf(g.generator, "int", "long", "float", "double", "boolean", "bytes", "string")
	return g.primitive(kind)
}

func (g avroGenerator) member(depth int) avroType {
	if g.oneIn(2) {
		return g.single(depth)
	}
	var branches []avroType
	// A union has one type of each family, so that only one branch can read a promoted value.
	family := strings.NewReplacer("int", "long", "float", "long", "double", "long",
		"string", "bytes").Replace
	for range oneOf(g.generator, 1, 1, 4) {
		next := g.single(depth)
		clashes := func(t avroType) bool { return family(t.branch) == family(next.branch) }
		if !slices.ContainsFunc(branches, clashes) {
			branches = append(branches, next)
		}
	}
	isStruct := len(branches) > 1
	if !g.oneIn(4) {
		null := avroType{writer: "null", reader: "null", draw: func() ([]byte, any) { return nil, nil }}
		branches = slices.Insert(branches, g.IntN(len(branches)+1), null)
	}
	var writer, reader []any
	for _, b := range branches {
		writer = append(writer, b.writer)
		reader = append(reader, b.reader)
	}
	slices.Reverse(reader[1:])
	return avroType{writer, reader, "", branches[0].fallback, func() ([]byte, any) {
		i := g.IntN(len(branches))
		payload, meaning := branches[i].draw()
		if isStruct && meaning != nil {
			meaning = object{branches[i].branch: meaning}
		}
		return append(zigzag(i), payload...), meaning
	}}
}

// collection writes each item as a block, with or without its size.
func (g avroGenerator) collection(kind, attribute string, depth int) avroType {
	item := g.member(depth + 1)
	t := avroType{writer: object{"type": kind, attribute: item.writer},
		reader: object{"type": kind, attribute: item.reader}, branch: kind}
	t.draw = func() (payload []byte, _ any) {
		var list []any
		var pairs entries
		for _, key := range g.keys() {
			block, meaning := item.draw()
			if kind == "map" {
				block = append(sized(key), block...)
			}
			header := oneOf(g.generator, zigzag(1), append(zigzag(-1), zigzag(len(block))...))
			payload = slices.Concat(payload, header, block)
			list = append(list, meaning)
			pairs = append(pairs, [2]any{key, meaning})
		}
		return append(payload, 0), object{"array": list, "map": pairs}[kind]
	}
	return t
}

func (g avroGenerator) record(depth int) avroType {
	names := g.fieldNames(false)
	added := object{}
	var types []avroType
	var writer, reader []object
	for _, name := range names {
		t := g.member(depth + 1)
		w, r := object{"type": t.writer}, object{"type": t.reader}
		g.name(w, r, name)
		if t.fallback != nil {
			w["default"] = t.fallback
			r["default"] = t.fallback
		}
		if w["name"] != name && g.oneIn(2) { // a new field reuses the name
			reader = append(reader, object{"name": w["name"], "type": "long", "default": 9})
			added[w["name"].(string)] = whole(9)
		}
		types = append(types, t)
		writer = append(writer, w)
		reader = append(reader, r)
	}
	slices.Reverse(reader)
	draw := func() (payload []byte, _ any) {
		meaning := maps.Clone(added)
		for i, t := range types {
			part, member := t.draw()
			payload = append(payload, part...)
			meaning[names[i]] = member
		}
		return payload, meaning
	}
	return g.named(
		object{"type": "record", "fields": writer}, object{"type": "record", "fields": reader}, draw)
}
