package pipeline

import (
	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/transform"
)

// GroupSetting selects the consumer group of a sink.
const GroupSetting = "consumer.override.group.id"

var pluginVersion = connect.Setting{Name: "plugin.version", Ignored: true,
	Doc: "Plugins are compiled in."}

// commonSettings are the settings that the worker interprets for every connector.
var commonSettings = []connect.Setting{
	{Name: "name", Doc: "The unique name of the connector, which identifies its offsets."},
	{Name: "connector.class", Doc: "The name or an alias of the plugin."},
	{Name: "tasks.max", Type: connect.Int, Default: "1", Doc: "The maximum number of tasks."},
	{Name: "key.converter", Type: connect.Class, Default: convert.JSONClass,
		Doc: "The format of keys in topics. Settings with the prefix key.converter. apply even if " +
			"this one is not set."},
	{Name: "value.converter", Type: connect.Class, Default: convert.JSONClass,
		Doc: "The format of values in topics. Settings with the prefix value.converter. apply even " +
			"if this one is not set."},
	{Name: "header.converter", Type: connect.Class, Default: convert.HeaderClass,
		Doc: "Headers keep their bytes; transforms write theirs as text."},
	{Name: "transforms", Type: connect.List,
		Doc: "The aliases of the transforms, in order. The settings of an unlisted alias are " +
			"ignored, or rejected if it would mask, drop or filter data."},
	{Name: "predicates", Type: connect.List, Doc: "The aliases of the transforms' predicates."},
	{Name: "errors.tolerance", Default: "none", Values: []string{"none", "all"},
		Doc: "Whether a bad record stops its topic, table or file (none) or is skipped (all). A " +
			"batch that a broker rejects is never skipped, nor is a record whose schema or registry is " +
			"at fault."},
	{Name: "errors.log.enable", Type: connect.Boolean, Default: "false",
		Doc: "Log the position of each skipped record, instead of only the first."},
	{Name: "errors.log.include.messages", Type: connect.Boolean, Default: "false",
		Doc: "Also log the start of a skipped record's key and value. It has no effect in a " +
			"connector that masks or removes fields."},
	{Name: "errors.retry.timeout", Type: connect.Long, Default: "0",
		Doc: "Milliseconds to retry a connector's error before the task fails; -1 is unlimited. A " +
			"failed task restarts by itself, unless it has halted."},
	{Name: "errors.retry.delay.max.ms", Type: connect.Long, Default: "60000",
		Doc: "The maximum delay between those retries."},
	{Name: "producer.override.max.request.size", Type: connect.Int, Default: "1048588",
		Doc: "The maximum bytes of a record batch, up to 64 MiB. Match the topics' max.message.bytes."},
	{Name: "producer.override.compression.type", Default: "none",
		Values: []string{"none", "gzip", "snappy", "lz4", "zstd"}, Doc: "The codec of record batches."},
	{Name: transform.ExactKeys, Type: connect.Boolean, Default: "false",
		Doc: "Convert keys like values, even if Java and release 0.4 give them other bytes. Set it " +
			"for a new topic or table. Without it, a source replaces null in a key with the field's " +
			"default. A source, or a PostgreSQL sink that updates rows, also stops if a transform would " +
			"give a key another value than in Java."},
	{Name: RehearsalSetting, Type: connect.Boolean, Default: "false",
		Doc: "Let connect run continue a restored connector in the rehearsal of a restore."},
}

// RehearsalSetting releases a foreground run in a rehearsal.
const RehearsalSetting = "run.in.rehearsal"

var sourceSettings = []connect.Setting{
	{Name: "exactly.once.support", Default: "requested", Values: []string{"requested", "required"},
		Doc: "With either value, records and offsets commit in one transaction."},
	{Name: "transaction.boundary", Default: "poll", Values: []string{"poll", "interval"},
		Doc: "With either value, a transaction contains whole batches."},
	{Name: topicCreation + "enable", Type: connect.Boolean, Default: "true",
		Doc: "Apply the topic.creation settings. Otherwise new topics have the broker's defaults."},
	{Name: topicCreation + "groups", Type: connect.List,
		Doc: "Aliases of rules like topic.creation.default.*. A new topic follows the first group " +
			"whose patterns match."},
}

var sinkSettings = []connect.Setting{
	{Name: "topics", Type: connect.List, Doc: "The topics to consume."},
	{Name: "topics.regex",
		Doc: "Matches the whole names of the topics to consume. It never matches the internal " +
			"topics of this worker group or of the default groups."},
	{Name: GroupSetting, Doc: "The consumer group that stores the offsets, instead of connect-NAME."},
	{Name: "consumer.override.max.poll.records", Type: connect.Int, Default: "2048",
		Doc: "The maximum records that are passed to the sink at once."},
	{Name: "consumer.override.auto.offset.reset",
		Values: []string{"earliest", "latest", "none"},
		Doc: "Where a partition without a valid offset starts; none halts its topic. Without this " +
			"setting, a new sink starts at the first record, and a topic halts if unread records were " +
			"deleted, it was recreated, or its offsets have expired. With earliest or latest, it " +
			"continues and counts a loss. Added partitions and a recreated topic are then read from " +
			"their first record, even with latest."},
	{Name: "consumer.override.max.poll.interval.ms", Type: connect.Int, Default: "300000",
		Doc: "How long one write or flush may take before the task fails."},
	{Name: "errors.deadletterqueue.topic.name",
		Doc: "The topic that receives skipped records, at least once and before any transform."},
	{Name: "errors.deadletterqueue.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "The replication factor of that topic, or -1 for the broker's default."},
	{Name: "errors.deadletterqueue.context.headers.enable", Type: connect.Boolean, Default: "false",
		Doc: "Add the position and the error to dead letters as __connect.errors.* headers."},
}

var predicateSettings = []connect.Setting{
	{Name: "type", Type: connect.Class, Required: true, Doc: "The class of the predicate."},
	pluginVersion,
}

var transformSettings = []connect.Setting{
	{Name: "type", Type: connect.Class, Required: true, Doc: "The class of the transform."},
	{Name: "predicate", Doc: "The alias of a predicate that selects the records to transform."},
	{Name: "negate", Type: connect.Boolean, Default: "false", Doc: "Invert the predicate."},
	pluginVersion,
}
