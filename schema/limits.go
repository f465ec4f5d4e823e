package schema

// The limits on untrusted schemas and records. They bound the stack, memory and time of one call.
const (
	// TextBytesMax bounds one schema. It then fits in a record of a topic with default settings,
	// unless JSON's escapes inflate it.
	TextBytesMax = 1_000_000
	// ImportBytesMax bounds the texts that one schema imports, directly and indirectly.
	ImportBytesMax = 8 << 20
	// ImportsMax bounds their number.
	ImportsMax = 1000
	// ParsedBytesMax bounds the memory of one parsed schema with its imports.
	ParsedBytesMax = 128 << 20
	// NestingMax bounds the nesting of a schema's text, and of a record.
	NestingMax = 200
	// DecodedBytesMax bounds the JSON form of a record, which can be far larger than its payload.
	DecodedBytesMax = 64 << 20
	// IncompatibilitiesMax bounds the result of Schema.CanRead.
	IncompatibilitiesMax = 100
)
