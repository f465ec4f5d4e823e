package transform

import "strings"

// Doc returns the description of the class, for docs/reference/transforms.md.
func (c Class) Doc() string {
	name, _, _ := strings.Cut(c.Name[strings.LastIndexByte(c.Name, '.')+1:], "$")
	return descriptions[name]
}

const unwrapDescription = "Replaces a Debezium change event, with or without a schema, with its " +
	"row. Unlike in Java, a delete becomes a null value rather than an envelope with a null " +
	"payload, and adding a field that the schema lacks is an error. Unless deletes are dropped, a " +
	"truncate becomes a record with no key, no value and the header __odradek.truncate. Only the " +
	"PostgreSQL sink applies that, and other sinks skip it. If a sink's transform rewrites deletes, " +
	"the value is a deleted row of nulls instead, which they write. " +
	"UnwrapFromEnvelope is the older name. It drops deletes, with a warning, unless you set " +
	"delete.tombstone.handling.mode."

// descriptions is keyed by the name of a class without its package and its suffix, such as $Key.
var descriptions = map[string]string{
	"Cast": "Converts fields, or the whole value, to another type. An integer type drops the " +
		"fraction, and a float type rounds. Unlike in Java, a number outside the type's range is an " +
		"error, and any number but 0 is true. A string for a boolean must be true, t, yes, y, on, 1, " +
		"an opposite of those, or empty. As strings, dates are ISO 8601, bytes are base64, and small " +
		"decimals have no exponent.",
	"ExtractField": "Replaces the key or value with one of its fields.",
	"Flatten": "Replaces nested structs and maps with fields whose names are joined, up to 1,024 " +
		"bytes.",
	"HeaderFrom":        "Turns fields into headers.",
	"HoistField":        "Wraps the key or value in an object.",
	"InsertField":       "Adds fields with the record's position or timestamp, or with a constant.",
	"SetSchemaMetadata": "Sets the name and the version of the schema.",
	"Drop":              "Replaces the key or value with null.",
	"ExtractTopic":      "Takes the topic from a field or a header. JSON paths are not supported.",
	"MaskField": "Overwrites fields, by default with zero or an empty value. It passes tombstones. " +
		"MaskField$Value also masks the default of a required field.",
	"ReplaceField": "Removes and renames fields.",
	"TimestampConverter": "Converts a time to another representation, and rounds down to the " +
		"target's unit. Unlike in Java, February 30 is an error, and so is a zone after a time whose " +
		"pattern has none. Without a schema, a Date, Time or Timestamp is a number, whose type the " +
		"header __odradek.exact gives to the PostgreSQL sink.",
	"DropHeaders":           "Removes headers.",
	"Filter":                "Drops the records that its predicate selects.",
	"InsertHeader":          "Adds a header with a constant text.",
	"RegexRouter":           "Renames the topics that match.",
	"TimestampRouter":       "Adds the record's date to its topic.",
	"ValueToKey":            "Builds the key from fields of the value.",
	"ExtractNewRecordState": unwrapDescription,
	"UnwrapFromEnvelope":    unwrapDescription,
	"ExtractChangedRecordState": "Lists the columns of an update in headers. The table needs " +
		"REPLICA IDENTITY FULL.",
	"EventRouter": "Turns the rows of an outbox table into messages. An application inserts a row " +
		"in the same transaction as its other changes, and may delete it at once. If the connector " +
		"captures other tables too, select the outbox's topic with a predicate. Events need no schema, " +
		"the time can be a timestamptz, and truncates are dropped.",
	"OpenLineage": "Has no effect, and logs a warning.",
	"ByLogicalTableRouter": "Merges the topics of several tables. It adds the original topic to the " +
		"key, and to the headers __debezium.oldkey and __debezium.newkey.",
	"ToLogicalTopicRouter": "Like ByLogicalTableRouter, with another default for key.field.name.",
	"TombstoneHandler":     "Drops or rejects tombstones.",
	"HasHeaderKey":         "Matches the records that have a header.",
	"RecordIsTombstone":    "Matches the records whose value is null.",
	"TopicNameMatches":     "Matches the records of some topics.",
}
