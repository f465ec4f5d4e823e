// Package jsonschema implements schema.Schema for JSON Schema, drafts 4 to 2020-12. The default is
// draft 7.
//
// Parse accepts what Confluent's registry stores, which is more than the metaschemas allow. It
// reads nothing but the schema and its imports. Parsing, validation and the compatibility check
// each run under a meter, which bounds their time and memory. The keywords format and content* are
// annotations in every draft, because most serializers do not enforce them.
//
// The library santhosh-tekuri/jsonschema supplies only the metaschemas and the tests' oracle.
// Version 6.0.3 keeps an error for each failed item of each alternative, even if only the verdict
// is needed: a valid record of 1 MB takes 118 MiB with three alternatives and 489 MiB with eleven,
// against 17 MiB here. Its compiler is quadratic. Compiling bottom-up avoids that only without
// cycles and $id; with them, 19,000 subschemas take 4 to 12 s, against 0.2 s here.
//
// Read schema.go first, then compile.go and validate.go. The check is in compatible.go, which
// builds on term.go.
package jsonschema
