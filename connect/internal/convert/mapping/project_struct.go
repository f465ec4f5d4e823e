package mapping

import (
	"errors"
	"fmt"
	"slices"

	"odradek/connect/data"
)

// UnfitDefaultParameter marks a field whose type cannot hold its default, so it must be present.
const UnfitDefaultParameter = "__odradek.unfit.default"

// VacantParameter marks a field that has only null or an empty array. A projection treats it as
// missing if the target has no such field, or one that cannot hold it.
const VacantParameter = "__odradek.vacant"

// omitted is the index of such a field in a plan.
const omitted = -1

// ErrUnknownField is wrapped by the error for a field that the target of a projection lacks.
var ErrUnknownField = errors.New("the schema has no such field")

var errSameField = errors.New("another field has the same scrubbed name or alias")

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
		if f.Schema.Parameter(UnfitDefaultParameter) != "" {
			return nil, InField(f.Name, fmt.Errorf("it is missing, and %s %w its default; write the "+
				"field, or change the default", describe(f.Schema), ErrInexact))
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
		if plan, err = p.plan(from, to); err != nil {
			return nil, err
		}
		p.plans[[2]*data.Schema{from, to}] = plan
	}
	var vacant []int
	for j, i := range plan {
		f := &from.Fields[j]
		if i == omitted {
			vacant = append(vacant, i)
			continue
		}
		result.Values[i], err = p.value(f.Schema, to.Fields[i].Schema, v.Values[j])
		if err != nil && isVacant(f.Schema) {
			vacant = append(vacant, i)
		} else if err != nil {
			return nil, InField(f.Name, err)
		}
	}
	if vacant == nil {
		return plan, nil
	}
	isMissing := func(i int) bool { return slices.Contains(vacant, i) }
	return slices.DeleteFunc(slices.Clone(plan), isMissing), nil
}

func isVacant(s *data.Schema) bool { return s != nil && s.Parameter(VacantParameter) != "" }

// plan returns the index in to of each field of from.
func (p *Projector) plan(from, to *data.Schema) ([]int, error) {
	plan := make([]int, len(from.Fields))
	taken := make([]bool, len(to.Fields))
	renamed := p.renamedFields(from, to)
	for j, f := range from.Fields {
		i, isRenamed := renamed[f.Name]
		if !isRenamed {
			i = p.index(to, f.Name)
		}
		if (i < 0 || p.OmitVacant) && isVacant(f.Schema) {
			plan[j] = omitted
			continue
		}
		if i < 0 {
			return nil, InField(f.Name, mismatch{ErrUnknownField})
		}
		if taken[i] {
			return nil, InField(f.Name, mismatch{errSameField})
		}
		plan[j] = i
		taken[i] = true
	}
	return plan, nil
}

// renamedFields returns the positions in to of the aliases that take precedence over names: a new
// field may have reused the name. An alias that the writer has too is from an earlier renaming.
func (p *Projector) renamedFields(from, to *data.Schema) map[string]int {
	if !p.Resolve {
		return nil
	}
	renamed := map[string]int{}
	for i, f := range to.Fields {
		var earlier []string
		if j := p.index(from, f.Name); j >= 0 && from.Fields[j].Name == f.Name {
			earlier = aliases(from.Fields[j].Schema, FieldAliases)
		}
		for _, alias := range aliases(f.Schema, FieldAliases) {
			if !slices.Contains(earlier, alias) {
				renamed[alias] = i
			}
		}
	}
	return renamed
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
			return nil, InField(name, errSameField)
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

// index returns the position in s of the field with a name or else with that alias, or -1.
func (p *Projector) index(s *data.Schema, name string) int {
	positions := p.names[s]
	if positions == nil {
		positions = make(map[string]int, len(s.Fields))
		for i, f := range slices.Backward(s.Fields) {
			for _, alias := range aliases(f.Schema, FieldAliases) {
				positions[alias] = i
			}
		}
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
