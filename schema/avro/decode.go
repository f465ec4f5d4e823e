package avro

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"unicode"
	"unicode/utf8"

	"odradek/schema"
)

// rawKey marks the bytes of a decimal that has no valid number.
const rawKey = "raw"

var errDecodedSize = fmt.Errorf("its JSON form exceeds %d bytes", schema.DecodedBytesMax)

// Decode appends a payload to dst as one line of JSON.
func (s *Schema) Decode(dst, payload []byte) ([]byte, error) {
	if err := s.Validate(payload); err != nil {
		return dst, err
	}
	d := decoder{reader: reader{rest: payload}, out: dst, limit: len(dst) + schema.DecodedBytesMax}
	if s.Raw() {
		d.binary(s.root, payload)
	} else {
		d.value(s.root)
	}
	if !d.ok() {
		return dst, fmt.Errorf("cannot decode the Avro payload: %w", d.err)
	}
	return d.out, nil
}

// decoder prints a valid payload.
type decoder struct {
	reader
	out   []byte
	limit int // of len(out)
}

func (d *decoder) ok() bool {
	if len(d.out) > d.limit {
		d.fail(errDecodedSize)
	}
	return d.err == nil
}

func (d *decoder) write(s string) { d.out = append(d.out, s...) }

func (d *decoder) value(t *Type) {
	if !d.ok() {
		return
	}
	switch t.Kind {
	case Null:
		d.write("null")
	case Boolean:
		d.out = strconv.AppendBool(d.out, d.take(1)[0] == 1)
	case Int, Long:
		d.integer(t, d.long())
	case Float:
		f := math.Float32frombits(binary.LittleEndian.Uint32(d.take(4)))
		d.out = appendFloat(d.out, float64(f), 32)
	case Double:
		d.out = appendFloat(d.out, math.Float64frombits(binary.LittleEndian.Uint64(d.take(8))), 64)
	case Bytes:
		d.binary(t, d.bytes())
	case Fixed:
		d.binary(t, d.take(int64(t.Size)))
	case String:
		d.quote(d.bytes(), true)
	case Enum:
		d.out = appendJavaString(d.out, t.Symbols[d.long()])
	case Record:
		d.write("{")
		for i, f := range t.Fields {
			d.out = append(appendJavaString(appendComma(d.out, i), f.Name), ':')
			if d.value(f.Type); d.err != nil {
				return
			}
		}
		d.write("}")
	case Array:
		d.write("[")
		d.items(func() { d.value(t.Items) })
		d.write("]")
	case Map:
		d.entries(t.Items)
	case Union:
		d.union(t, t.Branches[d.long()])
	}
}

func (d *decoder) integer(t *Type, n int64) {
	if c, ok := clocks[t.Logical]; ok {
		if time, ok := c.time(n); ok {
			d.out = append(time.AppendFormat(append(d.out, '"'), c.layout), '"')
			return
		}
	}
	d.out = strconv.AppendInt(d.out, n, 10)
}

func (d *decoder) binary(t *Type, data []byte) {
	switch t.Logical {
	case "uuid":
		d.out = fmt.Appendf(d.out, `"%x-%x-%x-%x-%x"`,
			data[:4], data[4:6], data[6:8], data[8:10], data[10:])
	case "decimal":
		if text, ok := decimalText(t, data); ok {
			d.write(text)
			return
		}
		d.write(`{"` + rawKey + `":`)
		d.quote(data, false)
		d.write("}")
	default:
		d.quote(data, false)
	}
}

// quote prints UTF-8 text, or else one character for each byte. It escapes all control characters,
// which a terminal would interpret.
func (d *decoder) quote(data []byte, text bool) {
	out := append(d.out, '"')
	for len(data) > 0 && len(out) <= d.limit {
		r, size := rune(data[0]), 1
		if text && r >= utf8.RuneSelf {
			r, size = utf8.DecodeRune(data)
		}
		switch {
		case r >= ' ' && r <= '~' && r != '"' && r != '\\':
			out = append(out, byte(r))
		case r < utf8.RuneSelf || !text || unicode.IsControl(r) || r == '\u2028' || r == '\u2029':
			out = appendEscape(out, r)
		default:
			out = append(out, data[:size]...)
		}
		data = data[size:]
	}
	d.out = append(out, '"')
}

func (d *decoder) items(item func()) {
	for i := 0; ; {
		count, _ := d.block()
		if count == 0 {
			return
		}
		for ; count > 0 && d.ok(); count, i = count-1, i+1 {
			d.out = appendComma(d.out, i)
			item()
		}
	}
}

func (d *decoder) entries(values *Type) {
	seen := map[string]bool{}
	d.write("{")
	d.items(func() {
		key := d.bytes()
		if seen[string(key)] {
			d.fail(fmt.Errorf("a map has the key %.40q twice", key))
		}
		seen[string(key)] = true
		d.quote(key, true)
		d.write(":")
		d.value(values)
	})
	d.write("}")
}

// union prints the bare value if its shape identifies the branch, and {"tag": value} otherwise.
func (d *decoder) union(t, branch *Type) {
	if t.shapes[branch.shape()] > 1 || d.resemblesTag(t, branch) {
		d.tag(branch)
		d.value(branch)
		d.write("}")
		return
	}
	start := len(d.out)
	d.value(branch)
	// A scalar can have an unusual shape, such as "NaN", which another branch may accept too.
	if d.ok() && shapeOf(d.out[start]) != branch.shape() &&
		len(t.Branches)-int(t.shapes[JSONNull]) > 1 {
		scalar := string(d.out[start:])
		d.out = d.out[:start]
		d.tag(branch)
		d.write(scalar + "}")
	}
}

func (d *decoder) tag(branch *Type) {
	d.write("{")
	d.quote([]byte(branch.tag()), true)
	d.write(":")
}

// resemblesTag reports whether the next value may be an object whose only key names a branch.
func (d *decoder) resemblesTag(t, branch *Type) (resembles bool) {
	switch {
	case branch.Kind == Record && len(branch.Fields) == 1:
		_, resembles = t.index[branch.Fields[0].Name]
	case branch.Kind == Map:
		ahead := d.reader
		if count, _ := ahead.block(); count == 1 {
			_, resembles = t.index[string(ahead.bytes())]
		}
	case branch.Logical == "decimal":
		_, resembles = t.index[rawKey]
	}
	return resembles
}
