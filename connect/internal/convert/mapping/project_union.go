package mapping

import (
	"errors"
	"slices"
	"strings"

	"odradek/connect/data"
)

// The parameters that list the former names of a field and of a named type, separated by spaces.
const (
	FieldAliases = "__odradek.aliases"
	TypeAliases  = "__odradek.type.aliases"
)

func aliases(s *data.Schema, parameter string) []string {
	if s == nil {
		return nil
	}
	return strings.Fields(s.Parameter(parameter))
}

// sameName reports whether Avro resolves one named type to another.
func sameName(from, to *data.Schema) bool {
	short := func(s *data.Schema) string { return s.Name[strings.LastIndexByte(s.Name, '.')+1:] }
	return short(from) == short(to) || slices.Contains(aliases(to, TypeAliases), from.Name)
}

// otherRecord reports whether a value would change its type by moving between two records, such as
// the events Created and Deleted with the same fields.
func otherRecord(from, to *data.Schema) bool {
	return from != nil && from.Type == data.TypeStruct && to.Type == data.TypeStruct &&
		to.Name != UnionName && !sameName(from, to)
}

// branch projects the value of a union.
func (p *Projector) branch(from, to *data.Schema, v *data.Struct) (any, error) {
	isSet := func(member any) bool { return member != nil }
	i := slices.IndexFunc(v.Values, isSet)
	if i < 0 || len(v.Values) != len(from.Fields) || slices.ContainsFunc(v.Values[i+1:], isSet) {
		return p.structure(from, to, v)
	}
	f := from.Fields[i]
	if j := p.index(to, f.Name); j >= 0 && to.Name == UnionName {
		return p.inBranch(f.Schema, to, j, v.Values[i])
	}
	if otherRecord(f.Schema, to) {
		return nil, wrongType(f.Schema, to, v.Values[i])
	}
	return p.value(f.Schema, to, v.Values[i])
}

func (p *Projector) inBranch(from, union *data.Schema, i int, v any) (any, error) {
	member, err := p.value(from, union.Fields[i].Schema, v)
	if err != nil {
		return nil, InField(union.Fields[i].Name, err)
	}
	values := make([]any, len(union.Fields))
	values[i] = member
	return &data.Struct{Schema: union, Values: values}, nil
}

// How well a branch suits a value, best first.
const (
	byFullName = iota
	byShortName
	byType
	byConversion
)

func rank(from, branch *data.Schema, v any) int {
	switch {
	case branch.Type != data.TypeOf(v):
		return byConversion
	case from == nil || !sameName(from, branch):
		return byType
	case branch.Name != from.Name:
		return byShortName
	}
	return byFullName
}

// union selects the best branch that holds v. A record that has a branch of its name gets no other.
func (p *Projector) union(from, to *data.Schema, v any) (any, error) {
	for wanted := byFullName; wanted <= byConversion; wanted++ {
		for i, f := range to.Fields {
			if rank(from, f.Schema, v) != wanted || (p.Resolve && otherRecord(from, f.Schema)) {
				continue
			}
			before := p.values
			if p.steps > stepsMin+stepsPerValue*before {
				return nil, errors.New("the unions of the schema are too ambiguous")
			}
			result, err := p.inBranch(from, to, i, v)
			isOwn := wanted <= byShortName && from.Type == data.TypeStruct && from.Name != ""
			if err == nil || isOwn {
				return result, err
			}
			p.values = before
		}
	}
	if p.Resolve {
		return nil, mismatch{errNoBranch}
	}
	return nil, errNoBranch
}

var errNoBranch = errors.New("the value fits no branch of the union")
