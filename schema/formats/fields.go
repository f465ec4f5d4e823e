package formats

import (
	"encoding/json"
	"maps"
	"slices"

	"odradek/schema"
	"odradek/schema/avro"
	"odradek/schema/protobuf"
)

// Fields returns the names of the top-level fields: those of an Avro record, those of a Protobuf
// file's messages, or the properties of a JSON Schema.
func Fields(s schema.Schema) (names []string) {
	switch s := s.(type) {
	case *avro.Schema:
		for _, f := range s.Root().Fields {
			names = append(names, f.Name)
		}
	case *protobuf.Schema:
		for index := 0; ; index++ {
			message, err := s.MessageAt([]int{index})
			if err != nil {
				break
			}
			fields := message.(*protobuf.Message).Descriptor().Fields()
			for i := range fields.Len() {
				names = append(names, string(fields.Get(i).Name()))
			}
		}
	default:
		var root struct{ Properties map[string]json.RawMessage }
		_ = json.Unmarshal([]byte(s.Text()), &root) // a schema such as true has no properties
		names = slices.Sorted(maps.Keys(root.Properties))
	}
	return names
}
