package confluent

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
)

var (
	errNull = errors.New("in Protobuf this null would become zero; use " +
		optionalSetting + "=true, or accept the difference with " + zeroSetting + "=true")
	errNullList = fmt.Errorf("%w; accept the difference with %s=true",
		mapping.ErrNullList, zeroSetting)
	errNullItem = errors.New("a Protobuf list cannot contain null")
)

// write appends the fields of a struct. A source's plans have no unions.
func (p *plan) write(dst []byte, v any) ([]byte, error) {
	return p.writeFields(dst, v.(*data.Struct).Values)
}

func (p *plan) writeFields(dst []byte, values []any) (_ []byte, err error) {
	for _, f := range p.sorted {
		switch {
		case f.flagged != nil:
			isNull := values[f.flagged.index] == nil
			dst = f.appendRaw(dst, raw{number: protowire.EncodeBool(isNull)})
		case values[f.index] == nil:
			dst, err = f.writeNull(dst)
		case f.hasRival(values):
			err = fmt.Errorf("another field of oneof %s also has a value",
				f.descriptor.ContainingOneof().Name())
		case f.entry != nil:
			dst, err = f.writeMap(dst, values[f.index].(data.Map))
		case f.packed:
			packed := slot{f.number, protowire.BytesType, true}
			dst, err = packed.append(dst, f.writeItems, values[f.index])
		case f.repeated:
			dst, err = f.writeItems(dst, values[f.index])
		default:
			dst, err = f.append(dst, f.write, values[f.index])
		}
		if err != nil {
			return nil, mapping.InField(f.Name, err)
		}
	}
	return dst, nil
}

func (f *planField) writeNull(dst []byte) ([]byte, error) {
	switch {
	case f.required:
		return nil, errRequired
	case !f.nullable && f.repeated:
		return nil, errNullList
	case !f.nullable:
		return nil, errNull
	case !f.inMap:
		return dst, nil
	}
	if m := f.descriptor.Message(); m != nil && m.RequiredNumbers().Len() > 0 {
		return nil, errRequired
	}
	return f.appendRaw(dst, raw{}), nil
}

func (f *planField) writeItems(dst []byte, list any) (_ []byte, err error) {
	for _, v := range list.([]any) {
		switch {
		case v == nil:
			err = errNullItem
		case f.packed:
			dst, err = f.write(dst, v)
		default:
			dst, err = f.append(dst, f.write, v)
		}
		if err != nil {
			return nil, err
		}
	}
	return dst, nil
}
