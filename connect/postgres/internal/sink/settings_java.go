package sink

import (
	"strings"

	"odradek/connect"
)

// javaSettings returns the settings of the Java sinks that this sink does not implement.
func javaSettings() (all []connect.Setting) {
	// A name that ends with a dot is a prefix.
	ignore := func(reason, names string) {
		for name := range strings.FieldsSeq(names) {
			s := connect.Setting{Name: name, Prefix: strings.HasSuffix(name, "."),
				Ignored: true, Doc: reason}
			if name == "hibernate." || strings.HasSuffix(name, "password") {
				s.Type = connect.Password
			}
			all = append(all, s)
		}
	}
	reject := func(name, remedy string, harmless ...string) {
		all = append(all, connect.Setting{Name: name, Values: harmless, Unsupported: remedy,
			Doc: "Not supported: " + remedy + "."})
	}
	ignore("Each task has one connection, without JDBC.", `connection.provider connection.pool.
		hibernate. connection.driver connection.driver.class driver.class driver.class.name
		connection.ds.pool.size connection.timeout.ms connection.timeout`)
	ignore("The worker retries without limit.", `max.retries retry.backoff.ms connection.attempts
		connection.backoff.ms flush.max.retries flush.retry.delay.ms connection.restart.on.errors`)
	ignore("Every record is applied, in order.", `use.reduction.buffer keyed.message.batch.mode
		internal.enable.sces enable.sces`)
	ignore("The target is always PostgreSQL.",
		"dialect dialect. database.type mssql.use.merge.holdlock")
	ignore("Any table or updatable view can be written.", "table.types")
	ignore("Errors omit the server's row details.", "trim.sensitive.log")
	ignore("Dates and times of day are never shifted.", "date.timezone")
	ignore("connection.url and the converters decide this.", `connection.host connection.port db.name
		database.hostname database.port database.dbname database.user database.password
		input.data.format input.key.format`)
	ignore("It has no effect in the Java sinks either.", `collection.table.format mode topic.prefix
		poll.interval.ms batch.max.rows numeric.mapping numeric.precision.mapping validate.non.null
		incrementing.column.name timestamp.column.name schema.pattern catalog.pattern table.whitelist
		table.include.list decimal.handling.mode binary.handling.mode time.precision.mode plugin.name
		database.server.name tombstones.on.delete schema.compatibility schema.ignore key.ignore
		flush.size auto.create.tables wal_level slot.name publication.name snapshot.mode
		schema.history. database.history.`)

	const jdbc, shared = "io.debezium.connector.jdbc.naming.", "io.debezium.sink.naming."
	for _, name := range []string{"collection.naming.strategy", "table.naming.strategy"} {
		reject(name, "name the tables with collection.name.format or the RegexRouter transform",
			jdbc+"DefaultTableNamingStrategy", shared+"DefaultCollectionNamingStrategy")
	}
	reject("column.naming.strategy", "rename the fields with the ReplaceField transform",
		jdbc+"DefaultColumnNamingStrategy", shared+"DefaultColumnNamingStrategy")
	reject("hibernate.default_schema", "put the schema in collection.name.format", "public")
	reject("cloud.events.schema.name.pattern", "unwrap CloudEvents with the ExtractField transform",
		`.*CloudEvents\.Envelope$`)
	reject("date.calendar.system", "dates before 1582 are Gregorian; set PROLEPTIC_GREGORIAN",
		"PROLEPTIC_GREGORIAN")
	reject("jdbc.credentials.provider.class", "set connection.password to a ${file:...} reference",
		"io.confluent.connect.jdbc.util.DefaultJdbcCredentialsProvider")
	return all
}
