package protobuf

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/schema"
)

// What a compiled file keeps alive, once its descriptors have built their indexes. TestMemoryBytes
// compares the estimate with the heap.
const (
	fileBytes    = 8 << 10
	elementBytes = 1100 // a declaration, a range or a set of options
	stringBytes  = 100  // an import or a reserved name
	// copiesMax is how often a full name or a serialized byte is stored.
	copiesMax = 4
)

// MemoryBytes implements schema.Schema.
func (s *Schema) MemoryBytes() int {
	texts := len(s.text) + len(s.former) + len(s.normalized)
	return min(s.types.bytes+2*texts, schema.ParsedBytesMax)
}

// estimate returns the memory of a part of a descriptor, given the length of its scope's name.
func estimate(m protoreflect.Message, length int) int {
	if named, ok := m.Interface().(interface{ GetName() string }); ok {
		length += 1 + len(named.GetName())
	}
	bytes := elementBytes + copiesMax*length
	for f, v := range m.Range {
		switch {
		case f.IsList() && f.Message() == nil:
			bytes += stringBytes * v.List().Len()
		case f.IsList():
			for i := range v.List().Len() {
				bytes += estimate(v.List().Get(i).Message(), length)
			}
		case f.Message() != nil:
			bytes += estimate(v.Message(), length)
		}
	}
	return bytes
}
