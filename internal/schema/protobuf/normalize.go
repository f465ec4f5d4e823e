package protobuf

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/types/descriptorpb"
)

// normalize sorts the parts of a file whose order affects no record. The printer sorts options.
func normalize(p *descriptorpb.FileDescriptorProto) {
	sorted := slices.Sorted(slices.Values(p.Dependency))
	for _, indexes := range [][]int32{p.PublicDependency, p.WeakDependency} {
		for i, index := range indexes {
			indexes[i] = int32(slices.Index(sorted, p.Dependency[index]))
		}
	}
	p.Dependency = sorted
	normalizeEnums(p.EnumType)
	eachMessage(p, func(_ string, m *descriptorpb.DescriptorProto) {
		sortFields(m.Field)
		normalizeEnums(m.EnumType)
		slices.Sort(m.ReservedName)
		sortBy(m.ReservedRange, (*descriptorpb.DescriptorProto_ReservedRange).GetStart)
		sortBy(m.ExtensionRange, (*descriptorpb.DescriptorProto_ExtensionRange).GetStart)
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
		if f.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP {
			return // the order of groups determines message indexes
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
