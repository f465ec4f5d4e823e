package event

import "odradek/connect/data"

const namespace = "io.debezium.connector.postgresql."

var (
	requiredString = &data.Schema{Type: data.TypeString}
	optionalString = &data.Schema{Type: data.TypeString, Optional: true}
	requiredInt64  = &data.Schema{Type: data.TypeInt64}
	optionalInt64  = &data.Schema{Type: data.TypeInt64, Optional: true}

	markerSchema = &data.Schema{
		Type: data.TypeString, Name: "io.debezium.data.Enum", Version: 1, Optional: true,
		Default: "false",
		Parameters: []data.Parameter{{Name: "allowed",
			Value: "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental"}},
	}
	sourceSchema = structSchema(namespace+"Source", 1,
		field("version", requiredString),
		field("connector", requiredString),
		field("name", requiredString),
		field("ts_ms", requiredInt64),
		field("snapshot", markerSchema),
		field("db", requiredString),
		field("sequence", optionalString),
		field("ts_us", optionalInt64),
		field("ts_ns", optionalInt64),
		field("schema", requiredString),
		field("table", requiredString),
		field("txId", optionalInt64),
		field("lsn", optionalInt64),
		field("xmin", optionalInt64),
		field("origin", optionalString),
		field("origin_lsn", optionalInt64))
	transactionSchema = optional(*structSchema("event.block", 1,
		field("id", requiredString),
		field("total_order", requiredInt64),
		field("data_collection_order", requiredInt64)))
	messageKeySchema = structSchema(namespace+"MessageKey", 1, field("prefix", optionalString))
)

func envelopeSchema(topic string, row *data.Schema) *data.Schema {
	return structSchema(topic+".Envelope", 2,
		field("before", row),
		field("after", row),
		field("source", sourceSchema),
		field("transaction", transactionSchema),
		field("op", requiredString),
		field("ts_ms", optionalInt64),
		field("ts_us", optionalInt64),
		field("ts_ns", optionalInt64))
}

func messageSchemas(content data.Schema) (envelope, body *data.Schema) {
	body = structSchema(namespace+"Message", 1,
		field("prefix", optionalString),
		field("content", optional(content)))
	return structSchema(namespace+"MessageValue", 1,
		field("op", requiredString),
		field("ts_ms", optionalInt64),
		field("source", sourceSchema),
		field("transaction", transactionSchema),
		field("message", body)), body
}

func structSchema(name string, version int, fields ...data.Field) *data.Schema {
	return &data.Schema{Type: data.TypeStruct, Name: name, Version: version, Fields: fields}
}

func field(name string, schema *data.Schema) data.Field {
	return data.Field{Name: name, Schema: schema}
}

// optional returns a schema for which no converter replaces or rejects null.
func optional(s data.Schema) *data.Schema {
	s.Optional, s.Default = true, nil
	return &s
}
