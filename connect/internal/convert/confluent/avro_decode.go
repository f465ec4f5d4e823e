package confluent

import (
	"encoding/binary"
	"fmt"
	"math"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/avro"
)

// avroReader decodes a payload that avro.Schema.Validate has accepted.
type avroReader struct {
	payload []byte
	text    string // a copy that all strings share
	pos     int
	budget  mapping.Budget
}

func newAvroReader(payload []byte) *avroReader {
	return &avroReader{payload: payload, text: string(payload), budget: mapping.NewBudget(payload)}
}

func (r *avroReader) long() int64 {
	n, size := binary.Varint(r.payload[r.pos:])
	r.pos += size
	return n
}

func (r *avroReader) take(n int) []byte {
	r.pos += n
	return r.payload[r.pos-n : r.pos : r.pos]
}

func (r *avroReader) string() string {
	n := len(r.take(int(r.long())))
	return r.text[r.pos-n : r.pos]
}

func (r *avroReader) value(t *avro.Type, s *data.Schema) (_ any, err error) {
	switch t.Kind {
	case avro.Union:
		return r.union(t, s)
	case avro.Int, avro.Long:
		if n, fits := mapping.Narrow(r.long(), s.Type); fits {
			return n, nil
		}
		return nil, fmt.Errorf("the number exceeds its connect.type, %s", s.Type)
	case avro.String:
		return r.string(), nil
	case avro.Boolean:
		return r.take(1)[0] == 1, nil
	case avro.Float:
		return math.Float32frombits(binary.LittleEndian.Uint32(r.take(4))), nil
	case avro.Double:
		return math.Float64frombits(binary.LittleEndian.Uint64(r.take(8))), nil
	case avro.Bytes:
		return fromBytes(t, s, r.take(int(r.long())))
	case avro.Fixed:
		return fromBytes(t, s, r.take(t.Size))
	case avro.Enum:
		return t.Symbols[r.long()], nil
	case avro.Record:
		values := make([]any, len(t.Fields))
		for i, f := range t.Fields {
			if values[i], err = r.value(f.Type, s.Fields[i].Schema); err != nil {
				return nil, mapping.InField(f.Name, err)
			}
		}
		return &data.Struct{Schema: s, Values: values}, nil
	case avro.Array, avro.Map:
		return r.items(t, s)
	}
	return nil, nil
}

func (r *avroReader) union(t *avro.Type, s *data.Schema) (_ any, err error) {
	member := int(r.long())
	branch := t.Branches[member]
	if branch.Kind == avro.Null || soleBranch(t) != nil {
		return r.value(branch, s)
	} else if member > nullBranch(t) {
		member--
	}
	if err := r.budget.Spend(len(s.Fields)); err != nil {
		return nil, err
	}
	values := make([]any, len(s.Fields))
	values[member], err = r.value(branch, s.Fields[member].Schema)
	return &data.Struct{Schema: s, Values: values}, err
}

func (r *avroReader) items(t *avro.Type, s *data.Schema) (_ any, err error) {
	elements, entries := []any{}, data.Map{}
	for count := r.long(); count != 0; count = r.long() {
		if count < 0 {
			count = -count
			r.long() // the block's size
		}
		for range count {
			var e data.Entry
			item := t.Items
			if t.Kind == avro.Map {
				e.Key = r.string()
			} else if s.Type == data.TypeMap {
				if e.Key, err = r.value(item.Fields[0].Type, s.Key); err != nil {
					return nil, err
				}
				item = item.Fields[1].Type
			}
			if e.Value, err = r.value(item, s.Value); err != nil {
				return nil, err
			} else if s.Type == data.TypeMap {
				entries = append(entries, e)
			} else {
				elements = append(elements, e.Value)
			}
		}
	}
	switch {
	case t.Kind == avro.Map:
		return convert.Deduplicate(entries), nil
	case s.Type == data.TypeMap:
		return entries, nil
	}
	return elements, nil
}
