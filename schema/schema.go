package schema

// Type is a schema format, as the REST API spells it.
type Type string

// The formats.
const (
	Avro     Type = "AVRO"
	Protobuf Type = "PROTOBUF"
	JSON     Type = "JSON"
)

// Schema is a parsed schema. It is immutable and safe for concurrent use. All results, including
// error texts, are deterministic.
type Schema interface {
	// Type returns the format.
	Type() Type
	// Text returns the form in which a registry stores and compares the schema. Parsing it with the
	// same imports gives the same Text.
	Text() string
	// Normalized is like Text, for requests with normalize=true.
	Normalized() string
	// CanRead returns the reasons why this schema cannot read all data of writer, or nil if it can.
	// The writer has the same Type.
	CanRead(writer Schema) []Incompatibility
	// Message selects a type by its full name or an unambiguous short name. The empty name selects the
	// first message of a Protobuf schema, and the root of another format, which has no other message.
	Message(name string) (Message, error)
	// MessageAt selects a Protobuf message by its indexes. Other formats ignore them.
	MessageAt(indexes []int) (Message, error)
	// MemoryBytes returns an upper estimate of the heap that the schema can ever keep alive,
	// including its imports and whatever it builds on first use. It is at most ParsedBytesMax.
	MemoryBytes() int
}

// Strict is an optional interface of a Schema whose parser tolerates faults, because registries
// have stored schemas with them.
type Strict interface {
	// CheckNew returns the first fault for which a registry rejects the schema as a new version. The
	// error names the path and the remedy.
	CheckNew() error
}

// Message is the type of a record's key or value. It is immutable and safe for concurrent use.
type Message interface {
	// Name returns the name that the record name strategies use: the full name of an Avro record or a
	// Protobuf message, or the title of a JSON Schema. It can be empty.
	Name() string
	// Indexes returns the position of a Protobuf message in its file, and nil for other formats.
	Indexes() []int
	// Decode appends a payload to dst as one line of JSON. It fails unless the whole payload is valid.
	// Encode accepts the result, and restores the same value.
	Decode(dst, payload []byte) ([]byte, error)
	// Encode appends the payload for a JSON document to dst. It fails if the document does not match
	// the schema or if a part of it would be lost. The error names the path.
	Encode(dst, document []byte) ([]byte, error)
}

// Incompatibility is a reason why a reader's schema cannot read data of a writer's schema.
type Incompatibility struct {
	Path   string // where, in the format's own notation
	Reason string // a sentence in terms of "the reader" and "the writer", with the remedy if known
}

// String returns the path and the reason.
func (i Incompatibility) String() string { return i.Path + ": " + i.Reason }
