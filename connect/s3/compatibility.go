package s3

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/javaconfig"
)

// unimplementedSettings returns the remaining settings of Confluent's sink, and common leftovers.
func unimplementedSettings() []connect.Setting {
	var settings []connect.Setting
	for _, group := range []struct{ names, reason string }{
		{"s3.part.size s3.elastic.buffer.enable s3.elastic.buffer.init.capacity",
			"An object is one part, and buffers grow as needed."},
		{"retry.backoff.ms s3.retry.backoff.ms shutdown.timeout.ms max.write.duration.ms",
			"Backoff and timeouts are automatic."},
		{"s3.wan.mode s3.http.send.expect.continue", "It affects only the speed of uploads."},
		{"s3.send.digest", "Each upload has a checksum."},
		{"max.files.scan.limit", "The sink recovers from its offsets, without a scan."},
		{"report.null.values.to.dlq", "Only behavior.on.null.values=fail makes dead letters."},
		{`avro.codec enhanced.avro.schema.support connect.meta.data allow.optional.map.keys
			schemas.cache.config schemas.cache.size schema.cache.size`, "No format uses Avro."},
		{`schema.generator.class hive.integration hive.metastore.uris hive.conf.dir hive.home
			hive.database logs.dir`, "It belongs to the HDFS sink."},
		{"s3.prefix s3.key.prefix s3.bucket.prefix", "Confluent's sink ignores it too; see topics.dir."},
		{"max.retries s3.retries s3.max.retries",
			"Confluent's sink ignores it too; see s3.part.retries."},
		{`behavior.on.malformed.documents key.ignore schema.ignore auto.create auto.evolve batch.size
			parquet.block.size parquet.page.size`, "It belongs to another sink."},
		{"s3.ssl.enabled", "The scheme of store.url selects TLS."},
	} {
		settings = append(settings, javaconfig.Ignored(group.reason, group.names)...)
	}
	return slices.Concat(settings, []connect.Setting{
		{Name: "s3.credentials.provider.chain.", Prefix: true, Ignored: true,
			Doc: "The AWS SDK's provider chain takes no settings."},
		{Name: "directory.delim", Default: "/", Unsupported: "only / can separate directories"},
		{Name: "s3.schema.partition.affix.type", Default: "NONE", Unsupported: "directories by " +
			"schema name are not supported; use FieldPartitioner with a field that names the type"},
	})
}
