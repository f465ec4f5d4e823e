package mapping

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
	"odradek/schema"
)

// Format maps between the schemas of the data model and those of one format.
type Format interface {
	// Define returns the text of a schema for values of s, and the name of their message.
	Define(s *data.Schema) (text, name string, err error)
	// Compile returns the codec of a message.
	Compile(m schema.Message) (Codec, error)
}

// Numbered is a Format whose payloads identify fields by numbers. A reader with an older schema
// takes a renumbered field for another, and no compatibility level forbids that.
//
// Confluent's converter numbers fields by position, so a dropped or omitted column renumbers the
// rest. Here a new schema reads all versions of its subject, and a renamed column is a new field.
type Numbered interface {
	// Redefine is like Define, but keeps the numbers that the fields have in earlier versions of the
	// message, and gives none of their numbers to another field. The first version takes precedence.
	Redefine(s *data.Schema, v Variant, earlier []schema.Message) (text string, err error)
	// IsAnnotated reports whether a message has what Variant.Bare omits.
	IsAnnotated(m schema.Message) bool
	// Resolve is like Compile for the writer, but names fields and enum values as the reader names
	// their numbers. The codec only decodes.
	Resolve(writer, reader schema.Message) (Codec, error)
	// ForKeys returns a codec like one from Compile, which spells keys as their topic has them.
	ForKeys(c Codec, topic string, search Search) Codec
}

// Search passes the payloads of a topic's newest keys to wanted. See convert.Tail.
type Search func(wanted func(payload []byte) bool) error

// Variant selects one of the definitions of a schema in a Numbered format.
type Variant struct {
	// Bare omits names, parameters and defaults, as Confluent's converter and release 0.4 do.
	Bare bool
	// NullFlags adds a field for each optional list, which distinguishes null from empty.
	NullFlags bool
}

// ErrNullList is wrapped by a codec's error for a value that needs Variant.NullFlags.
var ErrNullList = errors.New("the schema cannot distinguish this null from an empty list")

// Codec converts the payloads of one message. It is not safe for concurrent use.
type Codec interface {
	// Schema returns the schema of the values. It can contain itself; see Acyclic.
	Schema() *data.Schema
	// Append appends the payload for a value that a Projector has returned for Schema.
	Append(dst []byte, v any) ([]byte, error)
	// Decode decodes a whole payload. The result has Schema or none, and may share its memory.
	Decode(payload []byte) (data.Value, error)
}

// The prefixes of the schema names of Debezium's types, which the sinks understand.
const (
	DebeziumTime = "io.debezium.time."
	DebeziumData = "io.debezium.data."
)

// ZonedTimestampName marks a string in the format of RFC 3339.
const ZonedTimestampName = DebeziumTime + "ZonedTimestamp"

// PrecisionParameter is the maximum number of a decimal's digits.
const PrecisionParameter = "connect.decimal.precision"

// Decimal returns the schema of a decimal. A precision of 0 is unlimited.
func Decimal(scale, precision int) *data.Schema {
	s := &data.Schema{Type: data.TypeBytes, Name: data.DecimalName}
	SetParameter(s, "scale", fmt.Sprint(scale))
	if precision > 0 {
		SetParameter(s, PrecisionParameter, fmt.Sprint(precision))
	}
	return s
}

const variableDecimalName = DebeziumData + "VariableScaleDecimal"

// VariableDecimal returns the schema of a decimal whose values have their own scales.
func VariableDecimal() *data.Schema {
	return &data.Schema{Type: data.TypeStruct, Name: variableDecimalName, Fields: []data.Field{
		{Name: "scale", Schema: &data.Schema{Type: data.TypeInt32}},
		{Name: "value", Schema: &data.Schema{Type: data.TypeBytes}}}}
}

// SetParameter adds a parameter unless s has it.
func SetParameter(s *data.Schema, name, value string) {
	if s.Parameter(name) == "" {
		s.Parameters = append(slices.Clip(s.Parameters), data.Parameter{Name: name, Value: value})
	}
}

// ParametersJSON returns the parameters of s as a JSON object.
func ParametersJSON(s *data.Schema) string {
	var o jsontext.Object
	for _, p := range s.Parameters {
		o.Add(p.Name, jsontext.Quote(p.Value))
	}
	return o.String()
}

// Optional returns an optional copy of s, which shares its fields.
func Optional(s *data.Schema) *data.Schema {
	optional := *s
	optional.Optional = true
	return &optional
}

// InField adds the name of a field to an error.
func InField(name string, err error) error { return fmt.Errorf("field %.100q: %w", name, err) }

// Scrub makes a name an identifier, as Confluent's scrub.invalid.names does.
func Scrub(name string) string {
	if name == "" || IsIdentifier(name) {
		return name
	}
	// Java's URL encoding differs from Go's in two characters.
	name = strings.NewReplacer("%2A", "*", "~", "%7E").Replace(url.QueryEscape(name))
	if isDigit(rune(name[0])) {
		name = "x" + name
	}
	return strings.Map(func(c rune) rune {
		if !isWord(c) {
			return '_'
		}
		return c
	}, name)
}

// IsIdentifier reports whether Avro and Protobuf allow a name.
func IsIdentifier(name string) bool {
	return name != "" && !isDigit(rune(name[0])) &&
		!strings.ContainsFunc(name, func(c rune) bool { return !isWord(c) })
}

func isDigit(c rune) bool { return '0' <= c && c <= '9' }
func isWord(c rune) bool  { return isDigit(c) || c == '_' || 'a' <= c|0x20 && c|0x20 <= 'z' }

// NameRemedy is the advice for a name that is not an identifier.
const NameRemedy = "set the converter's scrub.invalid.names=true, or the source's " +
	"schema.name.adjustment.mode and field.name.adjustment.mode to avro"

// Budget bounds the number of values that a payload expands to.
type Budget int

const baseValues, valuesPerByte = 1 << 16, 64

// NewBudget returns the budget of a payload.
func NewBudget(payload []byte) Budget { return Budget(baseValues + valuesPerByte*len(payload)) }

// Spend takes n values from the budget.
func (b *Budget) Spend(n int) error {
	if *b -= Budget(n); *b < 0 {
		return fmt.Errorf("the payload expands to more than %d values per byte", valuesPerByte)
	}
	return nil
}
