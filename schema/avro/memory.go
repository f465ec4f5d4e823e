package avro

import (
	"fmt"
	"unsafe"

	"odradek/schema"
)

// Upper estimates of the heap, including the slack of slices, maps and size classes.
const (
	typeBytes  = int(unsafe.Sizeof(Type{})) + 32
	fieldBytes = int(unsafe.Sizeof(Field{})) + 32
	valueBytes = 2 * int(unsafe.Sizeof(Member{}))
	indexBytes = 256 // an empty Type.index
	nameBytes  = 80  // an entry of it and of the list that it indexes, or an alias
)

var errMemory = fmt.Errorf("the schema and its references need more than %d MiB of memory",
	schema.ParsedBytesMax>>20)

// MemoryBytes implements schema.Schema.
func (s *Schema) MemoryBytes() int { return s.bytes }

// memoryBytes estimates the memory of a type without the types that it refers to.
func (t *Type) memoryBytes() int {
	bytes := typeBytes + t.Props.memoryBytes() + nameBytes*(len(t.index)+len(t.Aliases))
	if t.index != nil {
		bytes += indexBytes
	}
	for _, f := range t.Fields {
		bytes += fieldBytes + f.Props.memoryBytes() + nameBytes*len(f.Aliases)
		if f.Default != nil {
			bytes += f.Default.memoryBytes()
		}
	}
	return bytes
}

func (o Object) memoryBytes() (bytes int) {
	for i := range o {
		bytes += o[i].Value.memoryBytes()
	}
	return bytes
}

func (v *Value) memoryBytes() int {
	bytes := valueBytes + v.Members.memoryBytes()
	for i := range v.Items {
		bytes += v.Items[i].memoryBytes()
	}
	return bytes
}
