// Package jsonschema implements schema.Schema for JSON Schema, drafts 4 to 2020-12. The default is
// draft 7.
//
// santhosh-tekuri/jsonschema compiles and validates. This package confines it to the schema's
// imports, bounds its work, and adds the compatibility check. The keywords format and content* are
// annotations in every draft, because most serializers do not enforce them.
//
// Read schema.go first, and compatible.go for the check, which builds on term.go.
package jsonschema
