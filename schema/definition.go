package schema

import "encoding/json"

// Definition is a schema as a registry stores it, with the JSON fields of the REST API.
type Definition struct {
	Type       Type            `json:"schemaType,omitempty"` // empty means Avro
	Text       string          `json:"schema"`
	References []Reference     `json:"references,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"` // see package contract
	RuleSet    json.RawMessage `json:"ruleSet,omitempty"`  // likewise
}

// Format returns the type, with the default applied.
func (d Definition) Format() Type {
	if d.Type == "" {
		return Avro
	}
	return d.Type
}

// Version is a definition's place in a registry. A lookup by ID or GUID may leave fields empty.
type Version struct {
	Subject string `json:"subject,omitempty"`
	Version int    `json:"version,omitempty"`
	ID      int    `json:"id"` // early releases of Confluent's registry began at 0
	GUID    string `json:"guid,omitempty"`
	Definition
}

// Latest is the version number that selects a subject's highest live version.
const Latest = -1
