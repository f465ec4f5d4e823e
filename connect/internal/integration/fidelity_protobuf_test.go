package integration

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"odradek/dev/testkit/suite"
	"odradek/schema"
)

type protoType struct {
	name string
	wire protowire.Type
	zero any // the meaning of an absent field without presence
	draw func() (payload []byte, meaning any)
}

// field draws a value with its tag.
func (t protoType) field(number int) ([]byte, any) {
	payload, meaning := t.draw()
	return tagged(number, t.wire, payload), meaning
}

func tagged(number int, wire protowire.Type, payload []byte) []byte {
	tag := protowire.AppendTag(nil, protowire.Number(number), wire)
	if wire == protowire.BytesType {
		return protowire.AppendBytes(tag, payload)
	}
	return append(tag, payload...)
}

type protoGenerator struct {
	*generator
	// messages has the definitions, outermost first. A field's name ends in @ if it can be renamed.
	messages string
}

func protobufTopic(g *generator, evolves bool) topic {
	p := &protoGenerator{generator: g}
	root := p.message(0)
	text := `syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
		import "google/protobuf/struct.proto"; enum State { NEW = 0; PAID = 5; LOST = -1; }` + p.messages
	t := topic{converter: "ProtobufConverter", format: schema.Protobuf}
	if evolves {
		t.converter += " use.latest.version=true"
		t.versions = []string{strings.ReplaceAll(text, "@", "_old")}
	}
	t.versions = append(t.versions, strings.ReplaceAll(text, "@", ""))
	for range recordsPerTopic {
		t.add(root.draw())
	}
	return t
}

func (g *protoGenerator) integerType() protoType {
	family := oneOf(g.generator, "int", "uint", "sint", "fixed", "sfixed")
	bits := oneOf(g.generator, 32, 64)
	t := protoType{name: fmt.Sprint(family, bits), zero: whole(0)}
	if strings.HasSuffix(family, "fixed") {
		t.wire = map[int]protowire.Type{32: protowire.Fixed32Type, 64: protowire.Fixed64Type}[bits]
	}
	t.draw = func() ([]byte, any) {
		n := g.integer(bits)
		encoded, meaning := uint64(n), whole(n)
		switch family {
		case "uint", "fixed":
			encoded >>= 64 - bits
			meaning = new(big.Rat).SetUint64(encoded)
		case "sint":
			encoded = protowire.EncodeZigZag(n)
		}
		if t.wire == protowire.VarintType {
			return protowire.AppendVarint(nil, encoded), meaning
		}
		return protowire.AppendFixed64(nil, encoded)[:bits/8], meaning
	}
	return t
}

func (g *protoGenerator) stringType() protoType {
	return protoType{"string", protowire.BytesType, "", func() ([]byte, any) {
		text := g.rawText()
		return []byte(text), text
	}}
}

func (g *protoGenerator) element(depth int) protoType {
	if depth < depthMax && g.oneIn(6) {
		return g.message(depth)
	}
	return oneOf(g.generator, g.integerType(), g.integerType(), g.integerType(), g.stringType(),
		protoType{"bytes", protowire.BytesType, []byte{}, func() ([]byte, any) {
			raw := g.bytes(g.IntN(5))
			return raw, raw
		}},
		protoType{"bool", protowire.VarintType, false, func() ([]byte, any) {
			n := g.IntN(3)
			return []byte{byte(n)}, n != 0
		}},
		protoType{"float", protowire.Fixed32Type, 0.0, func() ([]byte, any) {
			f := g.float32()
			return protowire.AppendFixed32(nil, math.Float32bits(f)), f
		}},
		protoType{"double", protowire.Fixed64Type, 0.0, func() ([]byte, any) {
			f := g.float()
			return protowire.AppendFixed64(nil, math.Float64bits(f)), f
		}},
		protoType{"State", protowire.VarintType, "NEW", func() ([]byte, any) {
			n := oneOf(g.generator, 0, 5, -1, 77)
			names := map[int]string{0: "NEW", 5: "PAID", -1: "LOST", 77: "77"}
			return protowire.AppendVarint(nil, uint64(n)), names[n]
		}},
		protoType{"google.protobuf.Timestamp", protowire.BytesType, nil, func() ([]byte, any) {
			n, meaning := g.moment(timeType{"", "instant", time.Millisecond, 64})
			at := time.UnixMilli(n)
			if g.dares() {
				at = at.Add(time.Nanosecond)
				meaning = momentAt("instant", at)
			}
			return suite.Must(proto.Marshal(timestamppb.New(at))), meaning
		}},
		protoType{"google.protobuf.Value", protowire.BytesType, nil, func() ([]byte, any) {
			v := oneOf[any](g.generator, g.text(), g.finite(), true, object{"a": []any{nil, g.text()}})
			return suite.Must(proto.Marshal(suite.Must(structpb.NewValue(v)))), v
		}})
}

func (g *protoGenerator) message(depth int) protoType {
	var text string
	var draws []func() ([]byte, any)
	names := g.fieldNames(false)
	for i, name := range names {
		number := oneOf(g.generator, 1, 2047, 1<<28) + 2*i
		t := g.element(depth + 1)
		declaration := fmt.Sprintf("%s %s@ = %d; ", t.name, name, number)
		draw := func() ([]byte, any) { return g.singular(t, number) }
		switch choice := g.IntN(6); {
		case choice == 0:
			declaration = "repeated " + declaration
			draw = func() ([]byte, any) { return g.list(t, number) }
		case choice == 1:
			key := oneOf(g.generator, g.stringType(), g.integerType())
			declaration = fmt.Sprintf("map<%s, %s> %s@ = %d; ", key.name, t.name, name, number)
			draw = func() ([]byte, any) { return g.entries(key, t, number) }
		case choice == 2:
			declaration = "optional " + declaration
			t.zero = nil
		case choice == 3 && i == 0:
			declaration = fmt.Sprintf("oneof choice { %s bool other = %d; } ", declaration, number+1)
			names[i] = "choice_0"
			draw = func() ([]byte, any) {
				replaced := oneOf(g.generator, nil, tagged(number+1, protowire.VarintType, []byte{1}))
				payload, meaning := t.field(number)
				return append(replaced, payload...), object{name: meaning}
			}
		}
		text += declaration
		draws = append(draws, draw)
	}
	name := g.typeName() + oneOf(g.generator, "", "Entry")
	g.messages = fmt.Sprintf(" message %s { %s}%s", name, text, g.messages)
	return protoType{name, protowire.BytesType, nil, func() (payload []byte, _ any) {
		meaning := object{}
		for _, i := range g.Perm(len(draws)) {
			part, member := draws[i]()
			payload = append(payload, part...)
			meaning[names[i]] = member
		}
		return payload, meaning
	}}
}

func (g *protoGenerator) singular(t protoType, number int) ([]byte, any) {
	if g.oneIn(4) {
		return nil, t.zero
	}
	return t.field(number)
}

// list mixes packed and unpacked elements.
func (g *protoGenerator) list(t protoType, number int) (payload []byte, list []any) {
	for range g.IntN(4) {
		part, meaning := t.draw()
		wire := oneOf(g.generator, t.wire, protowire.BytesType)
		payload = append(payload, tagged(number, wire, part)...)
		list = append(list, meaning)
	}
	return payload, list
}

// entries can repeat a key, whose last value counts.
func (g *protoGenerator) entries(key, value protoType, number int) (payload []byte, all entries) {
	for range g.IntN(4) {
		keyPart, k := g.singular(key, 1)
		valuePart, v := value.field(2)
		payload = append(payload, tagged(number, protowire.BytesType, append(keyPart, valuePart...))...)
		all = slices.DeleteFunc(all, func(e [2]any) bool { return fmt.Sprint(e[0]) == fmt.Sprint(k) })
		all = append(all, [2]any{k, v})
	}
	return payload, all
}
