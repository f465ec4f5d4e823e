package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// enumScopeSuffix ends the name of a message that only gives an enum a scope for its values.
const enumScopeSuffix = "_EnumScope"

// repair prepares the descriptor for the linker.
func (r *repairer) repair() error {
	p := r.proto
	if p.GetSyntax() == "editions" {
		return errAmbiguous // options determine its encoding, and Wire does not accept it
	}
	r.dropUnknownImports()
	_, err := r.prepare(p)
	if err != nil {
		return err
	}
	eachMessage(p, func(name string, m *descriptorpb.DescriptorProto) {
		err = cmp.Or(err, r.checkFields(name, m))
		unmarkFalseEntries(m)
		m.EnumType = r.repairEnums(name, m.EnumType, &m.NestedType, m.Field)
		renameOneofs(m)
	})
	if err != nil {
		return err
	}
	for _, m := range p.MessageType {
		if m.Options != nil {
			m.Options.MapEntry = nil
		}
	}
	p.EnumType = r.repairEnums(p.GetPackage(), p.EnumType, &p.MessageType, p.Extension)
	return r.resolveNames()
}

// dropUnknownImports also removes repeated ones. Files that only define options are rarely
// registered.
func (r *repairer) dropUnknownImports() {
	p := r.proto
	paths, public := p.Dependency, p.PublicDependency
	p.Dependency, p.PublicDependency, p.WeakDependency = nil, nil, nil
	for i, path := range paths {
		if !r.has(path) || slices.Contains(p.Dependency, path) {
			continue
		}
		if slices.Contains(public, int32(i)) {
			p.PublicDependency = append(p.PublicDependency, int32(len(p.Dependency)))
		}
		p.Dependency = append(p.Dependency, path)
	}
}

func (r *repairer) checkFields(name string, m *descriptorpb.DescriptorProto) error {
	taken := map[int32]bool{}
	for _, f := range m.Field {
		n := f.GetNumber()
		isRequired := f.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REQUIRED
		if taken[n] || !protowire.Number(n).IsValid() || (r.proto3 && isRequired) {
			return errAmbiguous
		}
		taken[n] = true
		covers := func(x *descriptorpb.DescriptorProto_ReservedRange) bool {
			return x.GetStart() <= n && n < x.GetEnd()
		}
		if slices.ContainsFunc(m.ReservedRange, covers) || slices.Contains(m.ReservedName, f.GetName()) {
			r.noteReserved(join(name, f.GetName()))
		}
	}
	return nil
}

func (r *repairer) noteReserved(name string) {
	r.fault = cmp.Or(r.fault, fmt.Errorf("%s has a reserved name or number; choose another", name))
}

// renameOneofs gives a oneof another name if a field or a type has the same, which Java allows.
func renameOneofs(m *descriptorpb.DescriptorProto) {
	taken := map[string]bool{}
	addNames(taken, m.Field)
	addNames(taken, m.NestedType)
	addNames(taken, m.EnumType)
	for i, o := range m.OneofDecl {
		if taken[o.GetName()] {
			o.Name = new(fmt.Sprintf("%s_oneof%d", o.GetName(), i))
		}
		taken[o.GetName()] = true
	}
}

// unmarkFalseEntries makes each map entry type an ordinary message unless protoc could have
// generated it.
func unmarkFalseEntries(m *descriptorpb.DescriptorProto) {
	expected := map[string]bool{}
	for _, f := range m.Field {
		if f.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REPEATED {
			expected[entryName(f.GetName())] = true
		}
	}
	for _, nested := range m.NestedType {
		if nested.GetOptions().GetMapEntry() && !(expected[nested.GetName()] && isEntry(nested)) {
			nested.Options.MapEntry = nil
		}
	}
}

func isEntry(m *descriptorpb.DescriptorProto) bool {
	if len(m.Field) != 2 || len(m.OneofDecl) > 0 {
		return false
	}
	for i, name := range []string{"key", "value"} {
		f := m.Field[i]
		isSingular := f.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL
		if f.GetName() != name || int(f.GetNumber()) != i+1 || !isSingular {
			return false
		}
	}
	return slices.Contains(mapKeys, protoreflect.Kind(m.Field[0].GetType()).String())
}

// repairEnums returns the enums that stay in their scope. For protoc, but not for Java, their
// values are names in that scope too. An enum with a name that is taken moves into a new message,
// which comes last and so changes no message index.
func (r *repairer) repairEnums(
	scope string, enums []*descriptorpb.EnumDescriptorProto,
	messages *[]*descriptorpb.DescriptorProto, fields []*descriptorpb.FieldDescriptorProto,
) (kept []*descriptorpb.EnumDescriptorProto) {
	if strings.HasSuffix(scope, enumScopeSuffix) {
		return enums
	}
	taken := map[string]bool{}
	addNames(taken, enums)
	addNames(taken, *messages)
	addNames(taken, fields)
	clashes := func(v *descriptorpb.EnumValueDescriptorProto) bool {
		return taken[v.GetName()] || r.types.find(join(scope, v.GetName())) != nil
	}
	for _, e := range enums {
		r.repairValues(e)
		if !slices.ContainsFunc(e.Value, clashes) {
			addNames(taken, e.Value)
			kept = append(kept, e)
			continue
		}
		*messages = append(*messages, &descriptorpb.DescriptorProto{
			Name: new(e.GetName() + enumScopeSuffix), EnumType: []*descriptorpb.EnumDescriptorProto{e}})
	}
	return kept
}

func addNames[T interface{ GetName() string }](names map[string]bool, list []T) {
	for _, e := range list {
		names[e.GetName()] = true
	}
}

// repairValues makes the first value of an enum the one that a missing field has.
func (r *repairer) repairValues(e *descriptorpb.EnumDescriptorProto) {
	zero := -1
	for i, v := range slices.Backward(e.Value) {
		n := v.GetNumber()
		if n == 0 {
			zero = i
		}
		covers := func(x *descriptorpb.EnumDescriptorProto_EnumReservedRange) bool {
			return x.GetStart() <= n && n <= x.GetEnd()
		}
		if slices.ContainsFunc(e.ReservedRange, covers) || slices.Contains(e.ReservedName, v.GetName()) {
			r.noteReserved(join(e.GetName(), v.GetName()))
		}
	}
	switch {
	case !r.proto3 && len(e.Value) > 0:
	case zero >= 0:
		e.Value = slices.Concat(e.Value[zero:zero+1], e.Value[:zero], e.Value[zero+1:])
	default:
		e.Value = slices.Insert(e.Value, 0, &descriptorpb.EnumValueDescriptorProto{
			Name: new("UNKNOWN_ENUM_VALUE_" + e.GetName() + "_0"), Number: new(int32(0))})
	}
}
