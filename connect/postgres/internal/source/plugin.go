package source

import (
	"slices"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
)

// Plugin describes the connector.
func Plugin() connect.Plugin {
	return connect.Plugin{
		Name:    "postgres-source",
		Aliases: []string{"io.debezium.connector.postgresql.PostgresConnector"},
		Settings: slices.Concat(connectionSettings, captureSettings, streamSettings, eventSettings,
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
}

var streamSettings = []connect.Setting{
	choice("plugin.name", "The logical decoding plug-in.", "pgoutput"),
	{Name: "max.batch.size", Type: connect.Int, Default: "2048",
		Doc: "The number of records that ends a batch."},
	{Name: "status.update.interval.ms", Type: connect.Int, Default: "10000",
		Doc: "The longest interval between status updates to the server."},
}

var eventSettings = []connect.Setting{
	{Name: "topic.prefix", Required: true, Doc: "Topics are named prefix.schema.table."},
	{Name: "message.key.columns", Doc: "Record keys, as schema.table:column,column;..."},
	{Name: "tombstones.on.delete", Type: connect.Boolean, Default: "true",
		Doc: "Whether a tombstone follows each delete event."},
	{Name: "skipped.operations", Type: connect.List, Default: "t",
		Values: []string{"c", "u", "d", "t", "none"}, Doc: "The operations that yield no events."},
	{Name: "extended.headers.enabled", Type: connect.Boolean, Default: "true",
		Doc: "Whether records have the __debezium.context headers."},
	choice("provide.transaction.metadata", "Transaction events are not supported.", "false"),
	choice("decimal.handling.mode", "The format of numeric and money.", "precise", "double", "string"),
	choice("time.precision.mode", "The format of date, time and timestamp.",
		"adaptive", "adaptive_time_microseconds", "connect", "isostring"),
	choice("interval.handling.mode", "The format of interval.", "numeric", "string"),
	choice("binary.handling.mode", "The format of bytea.",
		"bytes", "base64", "base64-url-safe", "hex"),
	choice("hstore.handling.mode", "The format of hstore.", "json", "map"),
	{Name: "money.fraction.digits", Type: connect.Short, Default: "2",
		Doc: "The decimal places of the database's currency."},
	{Name: "include.unknown.datatypes", Type: connect.Boolean, Default: "false",
		Doc: "Whether columns of other types are sent as the bytes of their text."},
	{Name: "unavailable.value.placeholder", Default: "__debezium_unavailable_value",
		Doc: "The text that replaces an unchanged TOAST value."},
}

// choice returns a setting whose default is its first value.
func choice(name, doc string, values ...string) connect.Setting {
	return connect.Setting{Name: name, Default: values[0], Values: values, Doc: doc}
}

func filterSettings(kind, subject string) []connect.Setting {
	doc := "Comma-separated regular expressions for " + subject
	return []connect.Setting{
		{Name: kind + ".include.list", Doc: doc + " to capture."},
		{Name: kind + ".exclude.list", Doc: doc + " to skip."},
	}
}
