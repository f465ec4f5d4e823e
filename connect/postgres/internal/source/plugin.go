package source

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/postgres/internal/connection"
)

// Plugin describes the connector.
func Plugin() connect.Plugin {
	return connect.Plugin{
		Name:    "postgres-source",
		Aliases: []string{"io.debezium.connector.postgresql.PostgresConnector"},
		Settings: slices.Concat(connectionSettings, captureSettings, streamSettings, eventSettings,
			namingSettings, maskSettings, hidingSettings, ignoredSettings, unsupportedSettings,
			filterSettings("schema", "schema names"),
			filterSettings("table", "schema.table"),
			filterSettings("column", "schema.table.column"),
			filterSettings("message.prefix", "the prefixes of logical decoding messages")),
		Validate: func(values connect.Config) error {
			_, err := parseConfig(values)
			return err
		},
		OpenSource:   open,
		CheckOffsets: checkOffsets,
	}
}

var connectionSettings = []connect.Setting{
	{Name: "database.hostname", Required: true, Doc: "The server's host name or IP address."},
	{Name: "database.port", Type: connect.Int, Default: "5432", Doc: "The server's port."},
	{Name: "database.user", Required: true, Doc: "A role with the REPLICATION attribute."},
	{Name: "database.password", Type: connect.Password, Doc: "The role's password."},
	{Name: "database.dbname", Required: true, Doc: "The database to capture."},
	{Name: "database.sslmode", Default: "prefer", Values: connection.SSLModes(),
		Doc: "Whether to use TLS and verify the server, as in libpq."},
	{Name: "database.sslrootcert", Doc: "A file with the trusted certificate authorities."},
	{Name: "database.sslcert", Doc: "A file with the client certificate."},
	{Name: "database.sslkey", Doc: "A file with the client's unencrypted private key."},
	{Name: "database.connectTimeout", Type: connect.Int, Default: "10",
		Doc: "The timeout for connecting, in seconds."},
}

var streamSettings = []connect.Setting{
	{Name: "max.batch.size", Type: connect.Int, Default: "2048",
		Doc: "The number of records that ends a batch."},
	{Name: "status.update.interval.ms", Type: connect.Int, Default: "10000",
		Doc: "The longest interval between status updates to the server."},
}

var eventSettings = []connect.Setting{
	{Name: "message.key.columns", Doc: "Record keys, as schema.table:column,column;..."},
	{Name: "tombstones.on.delete", Type: connect.Boolean, Default: "true",
		Doc: "Whether a tombstone follows each delete event."},
	{Name: "skipped.operations", Type: connect.List, Default: "t",
		Values: []string{"c", "u", "d", "t", "none"}, Doc: "The operations that yield no events."},
	{Name: "extended.headers.enabled", Type: connect.Boolean, Default: "true",
		Doc: "Whether records have the __debezium.context headers."},
	choice("truncate.handling.mode", "The older form of t in skipped.operations.", "skip", "include"),
	{Name: "skip.messages.without.change", Type: connect.Boolean, Default: "false",
		Doc: "Whether to skip updates that change no captured column. Needs REPLICA IDENTITY FULL."},
	{Name: "provide.transaction.metadata", Type: connect.Boolean, Default: "false",
		Doc: "Whether to number the events of each transaction, and send its BEGIN and END."},
	{Name: "column.propagate.source.type",
		Doc: "Expressions for each schema.table.column whose schema names its database type."},
	{Name: "datatype.propagate.source.type", Doc: "The same, for each schema.table.type."},
	choice("decimal.handling.mode", "The format of numeric and money.", "precise", "double", "string"),
	choice("time.precision.mode", "The format of date, time and timestamp.",
		"adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"),
	choice("interval.handling.mode", "The format of interval.", "numeric", "string"),
	choice("binary.handling.mode", "The format of bytea.",
		"bytes", "base64", "base64-url-safe", "hex"),
	choice("hstore.handling.mode", "The format of hstore.", "json", "map"),
	{Name: "money.fraction.digits", Type: connect.Short, Default: "2",
		Doc: "The decimal places of the database's currency."},
	{Name: "include.unknown.datatypes", Type: connect.Boolean, Default: "false",
		Doc: "Whether columns of other types are sent as the bytes of their text."},
	{Name: "unavailable.value.placeholder", Default: "__debezium_unavailable_value",
		Aliases: []string{"toasted.value.placeholder"},
		Doc:     "The text that replaces an unchanged TOAST value."},
}

// schemalessTopics is the topic.naming.strategy that leaves the schema out.
const schemalessTopics = "io.debezium.schema.DefaultTopicNamingStrategy"

var namingSettings = []connect.Setting{mapping.SchemaNameSetting, mapping.FieldNameSetting,
	{Name: "topic.prefix", Doc: "Required. Topics are named prefix.schema.table."},
	{Name: "database.server.name", Doc: "The older name of topic.prefix, which overrides it."},
	{Name: "topic.delimiter", Default: ".", Doc: "Separates the parts of a topic name."},
	{Name: "topic.naming.strategy", Default: "io.debezium.schema.SchemaTopicNamingStrategy",
		Values: []string{schemalessTopics}, Doc: "DefaultTopicNamingStrategy leaves the schema out.",
		Unsupported: "this class is not available; rename topics with the transform RegexRouter"},
	{Name: "topic.transaction", Default: "transaction",
		Doc: "The topic for BEGIN and END, after the prefix."},
	{Name: "transaction.topic", Doc: "The older form of topic.transaction: the whole name."},
	{Name: "sanitize.field.names", Type: connect.Boolean, Default: "false",
		Doc: "true is the older form of field.name.adjustment.mode=avro."},
}

// choice returns a setting whose default is its first value.
func choice(name, doc string, values ...string) connect.Setting {
	return connect.Setting{Name: name, Default: values[0], Values: values, Doc: doc}
}

func filterSettings(kind, subject string) []connect.Setting {
	doc := "Comma-separated regular expressions for " + subject
	return []connect.Setting{
		{Name: kind + ".include.list", Aliases: []string{kind + ".whitelist"}, Doc: doc + " to capture."},
		{Name: kind + ".exclude.list", Aliases: []string{kind + ".blacklist"}, Doc: doc + " to skip."},
	}
}
