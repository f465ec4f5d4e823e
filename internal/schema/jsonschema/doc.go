// Package jsonschema implements schema.Schema for JSON Schema, drafts 4 to 2020-12. The default is
// draft 7.
//
// Parse accepts what Confluent's registry stores, which is more than the metaschemas allow. It
// reads nothing but the schema and its imports. Parsing, validation and the compatibility check
// each run under a meter, which bounds their time and memory. The keywords format and content* are
// annotations in every draft, because most serializers do not enforce them.
//
// Read schema.go first, then compile.go and validate.go. The check is in compatible.go, which
// builds on term.go.
package jsonschema
