// Package schemas has stream codecs for Avro, Protobuf and JSON Schema, in Confluent's wire format:
// a zero byte, the schema's ID in a registry, and the payload. They work with any registry that has
// Confluent's REST API.
//
//	registry, err := schemas.Connect(schemas.Config{URLs: []string{"http://127.0.0.1:8081"}})
//	orders := schemas.Avro[Order](registry, "orders-value", orderSchema)
//	streams.From(t, "orders", streams.String, orders)
//
// A codec reads data of any registered schema that fits its own. It registers its own schema in its
// subject when it first encodes for an output. Stores and repartition topics add nothing to that
// subject: if it lacks the schema, they register it in APPLICATION-NAME-internal-value, where NAME
// is the subject without "-value". For reading, the subject selects only the context. Keys need
// [Key].
//
// A codec also reads an ID or GUID from the header __value_schema_id or __key_schema_id, which it
// removes from the record. It drops the fields that its schema or type lacks.
//
// # Errors
//
// A task waits while the registry is unavailable or denies access, under every streams.ErrorPolicy.
// Cached schemas stay in use meanwhile. An input record with an invalid payload is a bad record. An
// error that need not be the record's fault stops the application: the registry rejects the codec's
// schema, the schema of an ID changes, a key has another schema ID, or a schema is unknown or unfit
// (see [TolerateSchemaErrors]).
//
// Use [InMemory] in tests. See docs/guides/streams.md.
package schemas
