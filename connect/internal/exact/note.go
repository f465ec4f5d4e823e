package exact

import (
	"encoding/json"
	"hash/crc32"
	"slices"
	"sync"

	"odradek/connect/data"
)

// The first element of a note's path.
const (
	Key    = "key"
	Value  = "value"
	OldKey = "__debezium.oldkey" // the header of that name
	NewKey = "__debezium.newkey" // the header of that name
)

// Note describes one field of a record.
type Note struct {
	// Path locates the field, such as [value after duration].
	Path []string
	// Unchanged marks an unchanged TOAST value that the record omits. Such a note has only a Path.
	Unchanged bool
	// Type is the pg_type.typname of the column, or of its elements if it is an array. For a
	// schemaless time from TimestampConverter, it is the name of Kafka's logical type.
	Type string
	// Text is the whole value in PostgreSQL's text format.
	Text string

	sums [2]uint32 // of the field as sent, with decimals as base64 and as numbers
}

// NewNote returns a note for a field whose value in the record is sent.
func NewNote(path []string, typeName, text string, sent data.Value) Note {
	sum := checksum(sent, data.JSONFormat{})
	n := Note{Path: path, Type: typeName, Text: text, sums: [2]uint32{sum, sum}}
	if _, array := sent.Data.([]any); array {
		n.sums[1] = checksum(sent, data.JSONFormat{NumericDecimals: true})
	}
	return n
}

var timeSchemas = map[string]*data.Schema{
	data.DateName:      {Type: data.TypeInt32, Name: data.DateName},
	data.TimeName:      {Type: data.TypeInt32, Name: data.TimeName},
	data.TimestampName: {Type: data.TypeInt64, Name: data.TimestampName},
}

// Schema returns the schema of a schemaless time, or nil for a note from the source.
func (n Note) Schema() *data.Schema { return timeSchemas[n.Type] }

// scratch holds the buffers for checksum, which runs for every note of every record.
var scratch = sync.Pool{New: func() any { return new([]byte) }}

// checksum is the same before and after the JSON converter, with or without schemas. Stream
// applications compute it too.
func checksum(v data.Value, format data.JSONFormat) uint32 {
	if v.Data == nil {
		return 0
	}
	buffer := scratch.Get().(*[]byte)
	defer scratch.Put(buffer)
	*buffer, _ = format.Append((*buffer)[:0], v) // an invalid value matches no note
	text := *buffer
	if _, array := v.Data.([]any); array {
		var elements any
		if json.Unmarshal(text, &elements) == nil {
			text, _ = json.Marshal(elements) // spells equal numbers alike, and cannot fail
		}
	}
	return crc32.ChecksumIEEE(text)
}

// Notes are the notes of one record.
type Notes []Note

// Find returns the note with the text of the field at path, provided that the field's current value
// v is the one that the source sent. v may be null, as for NaN. OldKey and NewKey ignore it.
func (notes Notes) Find(v data.Value, path ...string) (Note, bool) {
	for _, n := range notes {
		if !n.Unchanged && slices.Equal(n.Path, path) && (path[0] == OldKey || path[0] == NewKey ||
			slices.Contains(n.sums[:], checksum(v, data.JSONFormat{}))) {
			return n, true
		}
	}
	return Note{}, false
}

// Unchanged returns the names of the unchanged TOAST columns of the row at path. The row has no
// such field, or one that a transform or a converter has filled in.
func (notes Notes) Unchanged(row data.Value, path ...string) (names []string) {
	for _, n := range notes {
		if last := len(n.Path) - 1; n.Unchanged && slices.Equal(n.Path[:last], path) {
			if field, _ := row.Field(n.Path[last]); isFiller(field) {
				names = append(names, n.Path[last])
			}
		}
	}
	return names
}
