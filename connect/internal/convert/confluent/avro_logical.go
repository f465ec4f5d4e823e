package confluent

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/temporal"
	"odradek/schema/avro"
)

// schemaNames has the logical types that only name a value. Without a name, a sink would have to
// guess the unit of a time.
var schemaNames = map[string]string{
	"date":                   data.DateName,
	"time-millis":            data.TimeName,
	"timestamp-millis":       data.TimestampName,
	"time-micros":            mapping.DebeziumTime + "MicroTime",
	"timestamp-micros":       mapping.DebeziumTime + "MicroTimestamp",
	"timestamp-nanos":        mapping.DebeziumTime + "NanoTimestamp",
	"local-timestamp-millis": mapping.DebeziumTime + "Timestamp",
	"local-timestamp-micros": mapping.DebeziumTime + "MicroTimestamp",
	"local-timestamp-nanos":  mapping.DebeziumTime + "NanoTimestamp",
}

// logicalSchema returns the schema for a type's logical type, or nil.
func logicalSchema(t *avro.Type) *data.Schema {
	switch declared, _ := t.Props.Text("logicalType"); {
	case declared == "decimal" && physicalTypes[t.Kind] == data.TypeBytes:
		// Confluent also writes a scale that Avro forbids, such as a negative one.
		precision := intProperty(t.Props, "precision")
		if precision == defaultPrecision {
			precision = 0
		}
		return mapping.Decimal(intProperty(t.Props, "scale"), precision)
	case t.Logical == "uuid":
		return &data.Schema{Type: data.TypeString, Name: mapping.DebeziumData + "Uuid"}
	case t.Logical == "big-decimal":
		return mapping.VariableDecimal()
	case t.Logical == "duration":
		count := &data.Schema{Type: data.TypeInt64}
		return &data.Schema{Type: data.TypeStruct, Name: t.Name, Fields: []data.Field{
			{Name: "months", Schema: count}, {Name: "days", Schema: count},
			{Name: "milliseconds", Schema: count}}}
	case t.Logical == "timestamp-micros", t.Logical == "timestamp-nanos":
		return &data.Schema{Type: data.TypeInt64, Name: schemaNames[t.Logical],
			Parameters: []data.Parameter{{Name: temporal.InstantParameter, Value: "true"}}}
	case schemaNames[t.Logical] != "":
		return &data.Schema{Type: physicalTypes[t.Kind], Name: schemaNames[t.Logical]}
	}
	return nil
}

// fromBytes returns the value of a bytes or a fixed.
func fromBytes(t *avro.Type, s *data.Schema, raw []byte) (any, error) {
	switch t.Logical {
	case "uuid":
		return fmt.Sprintf("%x-%x-%x-%x-%x", raw[:4], raw[4:6], raw[6:8], raw[8:10], raw[10:]), nil
	case "duration":
		part := func(i int) any { return int64(binary.LittleEndian.Uint32(raw[4*i:])) }
		return &data.Struct{Schema: s, Values: []any{part(0), part(1), part(2)}}, nil
	case "big-decimal": // the unscaled value as bytes, then the scale as an int
		size, n := binary.Varint(raw)
		if n > 0 && size >= 0 && size < int64(len(raw)-n) {
			unscaled, rest := raw[n:n+int(size)], raw[n+int(size):]
			if scale, n := binary.Varint(rest); n == len(rest) && scale == int64(int32(scale)) {
				return &data.Struct{Schema: s, Values: []any{int32(scale), unscaled}}, nil
			}
		}
		return nil, errors.New("the big-decimal is malformed")
	}
	return raw, nil
}

// toBytes is the inverse of fromBytes. The caller checks the size of a fixed.
func toBytes(t *avro.Type, v any) (raw []byte, err error) {
	switch t.Logical {
	case "uuid":
		if raw, err = hex.DecodeString(strings.ReplaceAll(v.(string), "-", "")); err != nil {
			return nil, errors.New("the string is not a UUID")
		}
		return raw, nil
	case "duration":
		for _, part := range v.(*data.Struct).Values {
			if uint64(part.(int64)) > math.MaxUint32 {
				return nil, errors.New("a part of the duration is not an unsigned 32-bit integer")
			}
			raw = binary.LittleEndian.AppendUint32(raw, uint32(part.(int64)))
		}
		return raw, nil
	case "big-decimal":
		parts := v.(*data.Struct).Values
		return binary.AppendVarint(appendSized(nil, parts[1].([]byte)), int64(parts[0].(int32))), nil
	}
	if raw = v.([]byte); t.Logical == "decimal" && len(raw) < t.Size {
		sign := []byte{0}
		if len(raw) > 0 && raw[0] >= 0x80 {
			sign[0] = 0xff
		}
		return append(bytes.Repeat(sign, t.Size-len(raw)), raw...), nil
	}
	return raw, nil
}
