package protobuf

import (
	"errors"

	"odradek/internal/schema"
)

// Schema is a parsed schema.
type Schema struct{ schema.Schema }

// Parse parses and validates a schema.
func Parse(schema.Source) (*Schema, error) { return nil, errors.ErrUnsupported }
