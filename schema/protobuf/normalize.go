package protobuf

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/types/descriptorpb"
)

// normalize sorts the parts of a file whose order affects no record. The printer sorts options.
func normalize(p *descriptorpb.FileDescriptorProto) {
	reorderImports(p, slices.Sorted(slices.Values(p.Dependency)))
	normalizeEnums(p.EnumType)
	eachMessage(p, func(_ string, m *descriptorpb.DescriptorProto) {
		sortFields(m.Field)
		normalizeEnums(m.EnumType)
		slices.Sort(m.ReservedName)
		sortBy(m.ReservedRange, (*descriptorpb.DescriptorProto_ReservedRange).GetStart)
		sortBy(m.ExtensionRange, (*descriptorpb.DescriptorProto_ExtensionRange).GetStart)
	})
}

func reorderImports(p *descriptorpb.FileDescriptorProto, sorted []string) {
	for _, indexes := range [][]int32{p.PublicDependency, p.WeakDependency} {
		for i, index := range indexes {
			indexes[i] = int32(slices.Index(sorted, p.Dependency[index]))
		}
	}
	p.Dependency = sorted
}

// groupByKind puts public imports after the others, and oneofs after the other fields. Confluent's
// parser keeps each kind in a list of its own, so their relative order is not part of a schema.
func groupByKind(p *descriptorpb.FileDescriptorProto) {
	var private, public []string
	for i, path := range p.Dependency {
		if slices.Contains(p.PublicDependency, int32(i)) {
			public = append(public, path)
		} else {
			private = append(private, path)
		}
	}
	reorderImports(p, append(private, public...))
	eachMessage(p, func(_ string, m *descriptorpb.DescriptorProto) {
		if slices.ContainsFunc(m.Field, isGroup) {
			return
		}
		sortBy(m.Field, func(f *descriptorpb.FieldDescriptorProto) int32 {
			if f.OneofIndex != nil && !f.GetProto3Optional() {
				return 1
			}
			return 0
		})
	})
}

// isGroup reports whether the position of a field determines message indexes.
func isGroup(f *descriptorpb.FieldDescriptorProto) bool {
	return f.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP
}

// sortValues sorts extensions, and all values of enums, as Confluent's registry does. Unlike there,
// zero precedes negative numbers, which proto3 requires. In proto2 the first value is the default,
// so sorting can change that.
func sortValues(p *descriptorpb.FileDescriptorProto) {
	sortScope := func(
		enums []*descriptorpb.EnumDescriptorProto, extensions []*descriptorpb.FieldDescriptorProto,
	) {
		for _, e := range enums {
			slices.SortFunc(e.Value, func(a, b *descriptorpb.EnumValueDescriptorProto) int {
				return cmp.Or(cmp.Compare(uint32(a.GetNumber()), uint32(b.GetNumber())),
					cmp.Compare(a.GetName(), b.GetName()))
			})
		}
		if slices.ContainsFunc(extensions, isGroup) {
			return
		}
		slices.SortFunc(extensions, func(a, b *descriptorpb.FieldDescriptorProto) int {
			return cmp.Or(cmp.Compare(a.GetExtendee(), b.GetExtendee()),
				cmp.Compare(a.GetNumber(), b.GetNumber()))
		})
	}
	sortScope(p.EnumType, p.Extension)
	eachMessage(p, func(_ string, m *descriptorpb.DescriptorProto) {
		sortScope(m.EnumType, m.Extension)
	})
}

func normalizeEnums(enums []*descriptorpb.EnumDescriptorProto) {
	for _, e := range enums {
		// The first value is the default.
		sortBy(e.Value[1:], (*descriptorpb.EnumValueDescriptorProto).GetNumber)
		slices.Sort(e.ReservedName)
		sortBy(e.ReservedRange, (*descriptorpb.EnumDescriptorProto_EnumReservedRange).GetStart)
	}
}

// sortFields sorts by number, and keeps the members of a oneof together.
func sortFields(fields []*descriptorpb.FieldDescriptorProto) {
	lowest := map[int32]int32{} // by oneof
	for _, f := range fields {
		if isGroup(f) {
			return
		}
		if n, ok := lowest[f.GetOneofIndex()]; f.OneofIndex != nil && (!ok || f.GetNumber() < n) {
			lowest[*f.OneofIndex] = f.GetNumber()
		}
	}
	sortBy(fields, (*descriptorpb.FieldDescriptorProto).GetNumber)
	sortBy(fields, func(f *descriptorpb.FieldDescriptorProto) int32 {
		if f.OneofIndex != nil {
			return lowest[*f.OneofIndex]
		}
		return f.GetNumber()
	})
}

func sortBy[T any](list []*T, key func(*T) int32) {
	slices.SortStableFunc(list, func(a, b *T) int { return cmp.Compare(key(a), key(b)) })
}
