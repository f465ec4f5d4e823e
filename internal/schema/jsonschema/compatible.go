package jsonschema

import (
	"encoding/json"
	"fmt"
	"slices"

	"odradek/internal/schema"
)

// CanRead implements schema.Schema.
func (s *Schema) CanRead(writer schema.Schema) []schema.Incompatibility {
	if w, ok := writer.(*Schema); ok && s.text == w.text && slices.Equal(s.imports, w.imports) {
		return nil
	}
	return []schema.Incompatibility{{Path: "#", Reason: "compatibility cannot be proved"}}
}

// show returns a value as JSON, for a message.
func show(v any) string {
	text, _ := json.Marshal(v)
	return fmt.Sprintf("%.200s", text)
}
