package protobuf

import (
	"iter"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// each iterates over one of protoreflect's lists.
func each[T any](list interface {
	Len() int
	Get(int) T
}) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for i := range list.Len() {
			if !yield(i, list.Get(i)) {
				return
			}
		}
	}
}

// declared iterates over messages and those nested in them, except the entry types of maps.
func declared(list protoreflect.MessageDescriptors) iter.Seq[protoreflect.MessageDescriptor] {
	return func(yield func(protoreflect.MessageDescriptor) bool) {
		for _, d := range each(list) {
			if !d.IsMapEntry() && !yield(d) {
				return
			}
			for nested := range declared(d.Messages()) {
				if !yield(nested) {
					return
				}
			}
		}
	}
}

// eachMessage calls visit with the full name of every message in a file, parents first.
func eachMessage(
	f *descriptorpb.FileDescriptorProto, visit func(string, *descriptorpb.DescriptorProto),
) {
	var walk func(string, []*descriptorpb.DescriptorProto)
	walk = func(scope string, list []*descriptorpb.DescriptorProto) {
		for _, m := range list {
			name := join(scope, m.GetName())
			visit(name, m)
			walk(name, m.NestedType)
		}
	}
	walk(f.GetPackage(), f.MessageType)
}

func join(scope, name string) string {
	if scope == "" {
		return name
	}
	return scope + "." + name
}
