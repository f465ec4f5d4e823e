package mapping

import (
	"errors"
	"slices"

	"odradek/connect/data"
)

// ErrUnknownField is wrapped by the error for a field that the target of a projection lacks.
var ErrUnknownField = errors.New("the schema has no such field")

func (p *Projector) structure(from, to *data.Schema, v any) (_ any, err error) {
	if p.Budget != nil {
		if err := p.Budget.Spend(len(to.Fields)); err != nil {
			return nil, err
		}
	}
	result := &data.Struct{Schema: to, Values: make([]any, len(to.Fields))}
	var given []int
	switch v := v.(type) {
	case *data.Struct:
		given, err = p.fields(from, v, result)
	case data.Map:
		if from != nil {
			from = from.Value
		}
		given, err = p.members(from, v, result)
		from = nil // the values decide which members exist
	default:
		number, ok := numberText(from, v)
		if !ok || to.Name != variableDecimalName {
			return nil, wrongType(from, to, v)
		}
		var members data.Map
		if members, err = variableDecimal(number); err == nil {
			given, err = p.members(nil, members, result)
		}
	}
	if err != nil || len(given) == len(to.Fields) {
		return result, err
	}
	present := make([]bool, len(to.Fields))
	for _, i := range given {
		present[i] = true
	}
	for i, f := range to.Fields {
		if present[i] {
			continue
		}
		if result.Values[i] = f.Schema.Default; f.Schema.Default == nil && !f.Schema.Optional {
			return nil, InField(f.Name, misfit(from, "a required field without a default is missing"))
		}
	}
	return result, nil
}

// fields projects the fields of a struct, and returns their indexes in result.
func (p *Projector) fields(from *data.Schema, v, result *data.Struct) (_ []int, err error) {
	if from == nil || len(v.Values) != len(from.Fields) {
		return nil, errors.New("a struct needs one value for each field of its schema")
	}
	to := result.Schema
	plan, known := p.plans[[2]*data.Schema{from, to}]
	if !known {
		for _, f := range from.Fields {
			i := p.index(to, f.Name)
			if i < 0 {
				return nil, InField(f.Name, mismatch{ErrUnknownField})
			} else if slices.Contains(plan, i) {
				return nil, InField(f.Name, misfit(from, "another field has the same scrubbed name"))
			}
			plan = append(plan, i)
		}
		p.plans[[2]*data.Schema{from, to}] = plan
	}
	for j, i := range plan {
		f := &from.Fields[j]
		if result.Values[i], err = p.value(f.Schema, to.Fields[i].Schema, v.Values[j]); err != nil {
			return nil, InField(f.Name, err)
		}
	}
	return plan, nil
}

// members projects the members of a map, and returns their indexes in result.
func (p *Projector) members(values *data.Schema, v data.Map, result *data.Struct) (
	given []int, err error,
) {
	to := result.Schema
	var extras data.Map
	for _, e := range v {
		name, ok := e.Key.(string)
		i := p.index(to, name)
		switch {
		case !ok:
			return nil, errors.New("the keys of a map are not field names")
		case i < 0 || name == ExtrasField:
			extras = append(extras, e)
			continue
		case to.Fields[i].Name != name && slices.ContainsFunc(v, func(other data.Entry) bool {
			text, _ := other.Key.(string)
			return text != name && p.index(to, text) == i
		}):
			return nil, InField(name, errors.New("another field has the same scrubbed name"))
		}
		if result.Values[i], err = p.value(values, to.Fields[i].Schema, e.Value); err != nil {
			return nil, InField(name, err)
		}
		given = append(given, i)
	}
	if len(extras) == 0 {
		return given, nil
	}
	i := p.index(to, ExtrasField)
	if i < 0 {
		return nil, InField(extras[0].Key.(string), ErrUnknownField)
	}
	result.Values[i], err = p.value(
		&data.Schema{Type: data.TypeMap, Value: values}, to.Fields[i].Schema, extras)
	return append(given, i), err
}

// index returns the position of a field in s, or -1.
func (p *Projector) index(s *data.Schema, name string) int {
	positions := p.names[s]
	if positions == nil {
		positions = make(map[string]int, len(s.Fields))
		for i, f := range s.Fields {
			positions[f.Name] = i
		}
		p.names[s] = positions
	}
	i, found := positions[name]
	if !found && p.Rename != nil {
		i, found = positions[p.Rename(name)]
	}
	if !found {
		return -1
	}
	return i
}
