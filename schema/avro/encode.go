package avro

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"odradek/schema"
)

// Defaults that contain defaults, and the search for the branches of nested unions, can take
// exponential time. Encoding may take workMin steps, and workPerByte more for each byte of input.
const (
	workMin     = 1 << 20
	workPerByte = 16
	// The cost in steps of a branch that does not match, and the bytes that one step writes.
	workPerMismatch = 8
	bytesPerStep    = 8
)

var errWork = errors.New(`matching unions takes too many steps; write their values as ` +
	`{"type": value}`)

// Encode appends the payload for a JSON document to dst.
//
// It fills in defaults, and rejects unknown fields, repeated keys, and numbers that overflow or
// would lose a written digit. The document has the form that Decode prints:
//
//   - A number is exact. "NaN", "Infinity" and "-Infinity" are strings.
//   - Bytes and fixed are a string with one character per byte. A uuid has its usual text.
//   - A decimal is a number, or {"raw": BYTES} if it is empty or exceeds its precision or 1,000
//     digits.
//   - A date, time or timestamp is RFC 3339 text, or its number if it is out of range. A local
//     timestamp has no zone. Encode also accepts any UTC offset, and the number in every case.
//   - A union is its bare value, or {"branch": value}. A bare scalar goes to the first branch that
//     can hold it, but to double before float.
func (s *Schema) Encode(dst, document []byte) ([]byte, error) {
	if len(document) > schema.DecodedBytesMax {
		return dst, fmt.Errorf("cannot encode the document as Avro: it has %d bytes; the limit is %d",
			len(document), schema.DecodedBytesMax)
	}
	// Each level of a value can have a union's tag around it, and a decimal can be an object.
	v, err := parseJSON(string(document), 2*schema.NestingMax+2, true)
	e := encoder{out: dst, work: workMin + workPerByte*int64(len(document))}
	if err == nil {
		err = e.value(s.root, &v)
	}
	if err != nil {
		return dst, fmt.Errorf("cannot encode the document as Avro: %w", err)
	}
	if s.Raw() {
		_, size := binary.Varint(e.out[len(dst):])
		return append(e.out[:len(dst)], e.out[len(dst)+size:]...), nil
	}
	return e.out, nil
}

type encoder struct {
	out   []byte
	work  int64 // the remaining steps
	depth int
	// inDefault selects the notation of defaults, as Java reads it: no tags, no logical types,
	// integers without a fraction or an exponent, and rounded floats.
	inDefault bool
}

// shape returns the usual shape of the type's values in a document.
func (t *Type) shape() Shape {
	switch {
	case t.Logical == "decimal":
		return JSONNumber
	case t.Logical != "":
		return JSONString
	}
	return t.Kind.shape()
}

func (k Kind) shape() Shape {
	switch k {
	case Null:
		return JSONNull
	case Boolean:
		return JSONBoolean
	case Int, Long, Float, Double:
		return JSONNumber
	case Array:
		return JSONArray
	case Record, Map:
		return JSONObject
	}
	return JSONString
}

// admits reports whether v has a shape that the type accepts.
func (e *encoder) admits(t *Type, v *Value) bool {
	switch {
	case t.Kind == Union:
		return true
	case e.inDefault:
		return v.Shape == t.Kind.shape()
	case t.Kind.floating() && v.Shape == JSONString:
		return v.Text == "NaN" || v.Text == "Infinity" || v.Text == "-Infinity"
	case t.Logical == "decimal":
		// A string could be either the digits or, in Avro's own JSON encoding, the bytes.
		_, raw := v.Members.Text(rawKey)
		return v.Shape == JSONNumber || len(v.Members) == 1 && raw
	}
	return v.Shape == t.shape() || v.Shape == t.Kind.shape()
}

func (e *encoder) long(n int64) { e.out = binary.AppendVarint(e.out, n) }

func (e *encoder) string(s string) {
	e.long(int64(len(s)))
	e.out = append(e.out, s...)
}

func (e *encoder) value(t *Type, v *Value) error {
	if e.work -= int64(1 + len(v.Members) + len(v.Text)/bytesPerStep); e.work < 0 {
		return errWork
	}
	if !e.admits(t, v) {
		if t.Logical == "decimal" && !e.inDefault {
			return fmt.Errorf(`expected a decimal, found %s; write a number without quotes, or its `+
				`bytes as {%q: "..."}`, v.Shape, rawKey)
		}
		return fmt.Errorf("expected %s, found %s", t, v.Shape)
	}
	switch t.Kind {
	case Boolean:
		if v.Text == "true" {
			e.out = append(e.out, 1)
		} else {
			e.out = append(e.out, 0)
		}
	case Int, Long:
		return e.integer(t, v)
	case Float, Double:
		return e.float(t, v)
	case String:
		e.string(v.Text)
	case Bytes, Fixed:
		return e.binary(t, v)
	case Enum:
		i, ok := t.index[v.Text]
		if !ok {
			return fmt.Errorf("%.40q is not a symbol of %s; use one of %s", v.Text, t,
				list(len(t.Symbols), func(i int) string { return t.Symbols[i] }))
		}
		e.long(int64(i))
	case Union:
		return e.union(t, v)
	case Record, Array, Map:
		if e.depth == schema.NestingMax {
			return errNesting
		}
		e.depth++
		defer func() { e.depth-- }()
		if t.Kind == Record {
			return e.record(t, v.Members)
		}
		return e.items(t, v)
	}
	return nil
}

func (e *encoder) integer(t *Type, v *Value) (err error) {
	var n int64
	switch {
	case v.Shape == JSONString:
		n, err = clocks[t.Logical].parse(v.Text)
	case e.inDefault && strings.ContainsAny(v.Text, ".eE"):
		err = fmt.Errorf("expected %s, found the floating-point number %.40s", t, v.Text)
	default:
		n, err = parseInteger(t, v.Text)
	}
	e.long(n)
	return err
}

func (e *encoder) float(t *Type, v *Value) (err error) {
	var f float64
	if v.Shape == JSONString || e.inDefault {
		f, _ = strconv.ParseFloat(v.Text, t.bits()) // infinite if out of range
	} else {
		f, err = parseFloat(t, v.Text)
	}
	if math.IsNaN(f) {
		f = math.Float64frombits(0x7ff8 << 48) // as other languages write it
	}
	if t.Kind == Float {
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(f)))
	} else {
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(f))
	}
	return err
}

var uuid = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

func (e *encoder) binary(t *Type, v *Value) (err error) {
	var data []byte
	switch {
	case v.Shape == JSONNumber:
		data, err = decimalBytes(t, v.Text)
		e.work -= int64(len(data) / bytesPerStep)
	case v.Shape == JSONObject:
		e.work -= int64(len(v.Members[0].Value.Text) / bytesPerStep)
		data, err = latin1(v.Members[0].Value.Text)
	case t.Logical == "uuid" && !e.inDefault && uuid.MatchString(v.Text):
		data, err = hex.DecodeString(strings.ReplaceAll(v.Text, "-", ""))
	default:
		data, err = latin1(v.Text)
	}
	if t.Kind == Bytes {
		e.long(int64(len(data)))
	} else if err == nil && len(data) != t.Size {
		return fmt.Errorf("%s needs %d bytes, found %d", t, t.Size, len(data))
	}
	e.out = append(e.out, data...)
	return err
}

func latin1(text string) ([]byte, error) {
	data := make([]byte, 0, len(text))
	for _, r := range text {
		if r > math.MaxUint8 {
			return nil, fmt.Errorf(`%q is not a byte; write each byte as \u0000 to \u00FF`, r)
		}
		data = append(data, byte(r))
	}
	return data, nil
}

func (e *encoder) record(t *Type, members Object) error {
	for _, m := range members {
		if _, ok := t.index[m.Name]; !ok && !e.inDefault {
			return fmt.Errorf("%s has no field %.40q", t, m.Name)
		}
	}
	e.work -= int64(len(t.Fields) / bytesPerStep)
	values := make([]*Value, len(t.Fields))
	for i, m := range members {
		if position, ok := t.index[m.Name]; ok {
			values[position] = &members[i].Value
		}
	}
	for i, f := range t.Fields {
		var err error
		if values[i] != nil {
			err = e.value(f.Type, values[i])
		} else {
			err = e.fallback(f)
		}
		if err != nil {
			return at("."+f.Name, err)
		}
	}
	return nil
}

func (e *encoder) items(t *Type, v *Value) error {
	if count := len(v.Items) + len(v.Members); count > 0 {
		e.long(int64(count))
	}
	for i := range v.Items {
		if err := e.value(t.Items, &v.Items[i]); err != nil {
			return atIndex(i, err)
		}
	}
	for i, m := range v.Members {
		e.work -= int64(len(m.Name) / bytesPerStep)
		e.string(m.Name)
		if err := e.value(t.Items, &v.Members[i].Value); err != nil {
			return atKey(m.Name, err)
		}
	}
	e.long(0)
	return nil
}
