package schema

// Sized is an optional interface of a Schema that can estimate its memory.
type Sized interface {
	// MemoryBytes returns an upper estimate of the heap that the schema can ever keep alive,
	// including its imports and whatever it builds on first use. It is constant, takes no time, and
	// does not exceed ParsedBytesMax.
	MemoryBytes() int
}

// ParsedBytesMax bounds the memory of one parsed schema, and the live memory of parsing it.
const ParsedBytesMax = 128 << 20

// MemoryBytes returns the cost of keeping a schema in a cache.
func MemoryBytes(s Schema) int {
	if sized, ok := s.(Sized); ok {
		return sized.MemoryBytes()
	}
	return 50 * len(s.Text())
}
