package source

import (
	"slices"
	"strings"

	"odradek/connect"
)

// ignoredSettings are Debezium's settings that have no effect on the data here.
var ignoredSettings = slices.Concat(
	[]connect.Setting{
		{Name: "plugin.name", Default: "pgoutput", Ignored: true,
			Doc: "The plug-in is always pgoutput, which is built in and yields the same events.",
			Values: []string{"pgoutput", "decoderbufs", "wal2json", "wal2json_rds", "wal2json_streaming",
				"wal2json_rds_streaming"}},
		{Name: "database.sslpassword", Type: connect.Password, Ignored: true,
			Doc: "The key in database.sslkey must be unencrypted."},
	},
	withoutEffect("The source has no such queue or cache.", `max.queue.size max.queue.size.in.bytes
		poll.interval.ms poll.dispatch.interval.ms queue.provider.type query.fetch.size rows.fetch.size
		topic.cache.size memory.management. executor.shutdown.timeout.ms streaming.delay.ms`),
	withoutEffect("The worker retries every transient failure.", `errors.max.retries
		retriable.restart.connector.wait.ms custom.retriable.exception
		internal.custom.retriable.exception connection.validation.timeout.ms database.query.timeout.ms`),
	withoutEffect("A change that cannot be decoded is never skipped.", `
		event.processing.failure.handling.mode event.converting.failure.handling.mode
		event.deserialization.failure.handling.mode inconsistent.schema.handling.mode`),
	withoutEffect("Table definitions come from the stream, without comments or system tables.",
		`schema.refresh.mode include.schema.comments table.ignore.builtin`),
	withoutEffect("The source sends no heartbeat records.", `topic.heartbeat.`),
	withoutEffect("The worker has its own logs and metrics.", `custom.metric.tags
		custom.sanitize.pattern statistics.metrics.enabled internal.advanced.metrics.enable
		offset.activity.monitor.interval.ms openlineage.integration. guardrail.collections.max`),
	withoutEffect("The source does not use the JDBC driver.", `database.tcpKeepAlive
		database.ApplicationName database.loginTimeout database.socketTimeout database.prepareThreshold
		database.stringtype database.currentSchema database.loggerLevel database.characterEncoding`),
	withoutEffect("Only Debezium's connectors for other databases use it.", `database.history
		database.history. schema.history schema.history. include.schema.changes include.query
		database.server.id database.whitelist database.blacklist database.include.list
		database.exclude.list database.names database.schema database.allowPublicKeyRetrieval
		database.serverTimezone database.connectionTimeZone database.autoReconnect
		database.trustServerCertificate bigint.unsigned.handling.mode enable.time.adjuster
		connect.timeout.ms connect.keep.alive connect.keep.alive.interval.ms
		min.row.count.to.stream.results`),
)

// withoutEffect declares the settings in names. A name that ends with a dot is a prefix, and its
// values are hidden because they can include credentials.
func withoutEffect(reason, names string) (settings []connect.Setting) {
	for name := range strings.FieldsSeq(names) {
		s := connect.Setting{Name: name, Ignored: true, Doc: reason}
		if s.Prefix = strings.HasSuffix(name, "."); s.Prefix {
			s.Type = connect.Password
		}
		settings = append(settings, s)
	}
	return settings
}

const useSSLMode = "choose TLS and its verification with database.sslmode and database.sslrootcert"

// unsupportedSettings would change the data or weaken the connection if they were ignored.
var unsupportedSettings = []connect.Setting{
	onlyAs("converters", "Java converters cannot be loaded; use time.precision.mode=isostring, "+
		"the *.handling.mode settings, or the transforms Cast and TimestampConverter", ""),
	onlyAs("post.processors", "columns cannot be selected again; "+
		"for complete TOAST values, set REPLICA IDENTITY FULL on the table", ""),
	onlyAs("database.initial.statements", "statements could change how values are formatted; "+
		"set parameters with ALTER ROLE ... SET", ""),
	onlyAs("after.state.only", "use the transform ExtractNewRecordState, and false here", "false"),
	onlyAs("source.struct.version", "the source block has only the format v2; adapt consumers", "v2"),
	onlyAs("sourceinfo.struct.maker", "Java classes cannot be loaded; add fields with InsertField",
		"io.debezium.connector.postgresql.PostgresSourceInfoStructMaker"),
	onlyAs("transaction.metadata.factory", "transaction metadata has only the default format",
		"io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory"),
	onlyAs("topic.selection.strategy", "merge topics with the transform ByLogicalTableRouter",
		"topic_per_table"),
	onlyAs("xmin.fetch.interval.ms", "source.xmin is always null; if it is not needed, use 0", "0"),
	onlyAs("guardrail.collections.limit.action",
		"tables are not counted; restrict them with table.include.list, and use warn", "warn"),
	onlyAs("database.sslfactory", useSSLMode,
		"", "org.postgresql.ssl.LibPQFactory", "org.postgresql.ssl.NonValidatingFactory"),
	onlyAs("database.ssl", useSSLMode, "false"),
	onlyAs("database.useSSL", useSSLMode, "false"),
	onlyAs("database.encrypt", useSSLMode, "false"),
	onlyAs("database.ssl.mode", useSSLMode, "preferred", "prefer", "disabled", "disable"),
}

// onlyAs declares a setting that is accepted with the harmless values, the first being its default.
func onlyAs(name, remedy string, harmless ...string) connect.Setting {
	return connect.Setting{Name: name, Default: harmless[0], Values: harmless[1:], Ignored: true,
		Unsupported: remedy, Doc: "Not supported: " + remedy + "."}
}
