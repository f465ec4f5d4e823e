package confluent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
)

var errRequired = errors.New("the required field is missing")

func (p *plan) read(r raw, s *data.Schema) (any, error) {
	if p.depth >= schema.NestingMax {
		return nil, errIrregular
	}
	if err := p.budget.Spend(len(p.fields)); err != nil {
		return nil, err
	}
	values := make([]any, len(p.fields))
	p.depth++
	err := p.readFields(r.content, values)
	if err == nil {
		err = p.fillMissing(values)
	}
	p.depth--
	if err != nil {
		return nil, err
	}
	values = values[:len(values)-p.flags]
	if len(p.unions) > 0 {
		values = p.groupUnions(values)
	}
	return &data.Struct{Schema: s, Values: values}, nil
}

func (p *plan) readFields(b []byte, values []any) (err error) {
	for len(b) > 0 {
		number, wire, n := protowire.ConsumeTag(b)
		if n < 0 {
			return errIrregular
		}
		f := p.find(number)
		if f == nil {
			return fmt.Errorf("the record has the extension %d of %s, which has no field",
				number, p.descriptor.FullName())
		}
		if values[f.index] != nil || f.hasRival(values) {
			return errIrregular
		}
		if f.repeated {
			values[f.index], b, err = f.readRepeated(b)
		} else {
			values[f.index], b, err = f.readOne(b[n:], wire)
		}
		if err != nil {
			return mapping.InField(f.Name, err)
		}
	}
	return nil
}

// find returns the field with a number, or nil.
func (p *plan) find(number protowire.Number) *planField {
	if int(number) <= len(p.sorted) && p.sorted[number-1].number == number {
		return p.sorted[number-1]
	}
	i, found := slices.BinarySearchFunc(p.sorted, number,
		func(f *planField, n protowire.Number) int { return cmp.Compare(f.number, n) })
	if !found {
		return nil
	}
	return p.sorted[i]
}

// hasRival reports whether another member of the field's oneof has a value.
func (f *planField) hasRival(values []any) bool {
	for _, other := range f.rivals {
		if other != f && values[other.index] != nil {
			return true
		}
	}
	return false
}

// readOne reads the value that follows a tag.
func (f *planField) readOne(b []byte, wire protowire.Type) (v any, rest []byte, err error) {
	r, size := f.consume(b)
	if size < 0 || wire != f.wire {
		return nil, nil, errIrregular
	}
	v, err = f.read(r, f.item)
	return v, b[size:], err
}

// readRepeated reads the consecutive occurrences of a field, beginning at a tag.
func (f *planField) readRepeated(b []byte) (v any, rest []byte, err error) {
	items := []any{}
	for {
		number, wire, n := protowire.ConsumeTag(b)
		if n < 0 || number != f.number {
			break
		}
		if wire == protowire.BytesType && f.packable() {
			items, b, err = f.readPacked(items, b[n:])
		} else {
			v, b, err = f.readOne(b[n:], wire)
			items = append(items, v)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	if f.entry == nil {
		return items, b, nil
	}
	v, err = f.toMap(items)
	return v, b, err
}

func (f *planField) readPacked(items []any, b []byte) (_ []any, rest []byte, err error) {
	packed, size := protowire.ConsumeBytes(b)
	if size < 0 {
		return nil, nil, errIrregular
	}
	for len(packed) > 0 && err == nil {
		var v any
		v, packed, err = f.readOne(packed, f.wire)
		items = append(items, v)
	}
	return items, b[size:], err
}

// fillMissing sets the fields that the payload lacks, and applies the null flags.
func (p *plan) fillMissing(values []any) (err error) {
	for i, f := range p.fields {
		switch {
		case f.flagged != nil && values[i] == true:
			err = clearList(&values[f.flagged.index])
		case values[i] != nil:
		case f.required:
			err = errRequired
		case f.inMap:
			values[i], err = f.read(raw{}, f.item)
		default:
			values[i] = f.blank
		}
		if err != nil {
			return mapping.InField(f.Name, err)
		}
	}
	return nil
}

func clearList(v *any) error {
	items, _ := (*v).([]any)
	entries, _ := (*v).(data.Map)
	if len(items)+len(entries) > 0 {
		return errors.New("the list is marked as null, but has elements")
	}
	*v = nil
	return nil
}

// groupUnions replaces the members of each oneof with a struct, or with null if none is set.
func (p *plan) groupUnions(values []any) []any {
	grouped := make([]any, len(p.unions), len(p.schema.Fields))
	for i, s := range p.unions {
		members := slices.Clip(values[:len(s.Fields)])
		values = values[len(members):]
		if slices.ContainsFunc(members, func(v any) bool { return v != nil }) {
			grouped[i] = &data.Struct{Schema: s, Values: members}
		}
	}
	return append(grouped, values...)
}
