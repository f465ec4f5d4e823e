package javaconfig

import (
	"slices"
	"strings"

	"odradek/connect"
)

// clients are the prefixes of the settings of a worker's Kafka clients.
var clients = []string{"producer.", "consumer.", "admin."}

// clientTuning has no effect on which records are read or written.
var clientTuning = Ignored("The worker tunes and monitors its own clients.", `
	client.* connections.max.idle.ms default.api.timeout.ms request.timeout.ms retries
	retry.backoff.ms retry.backoff.max.ms reconnect.* socket.connection.* metadata.max.*
	metadata.recovery.* send.buffer.bytes receive.buffer.bytes security.providers confluent.*
	metric.reporters metrics.* enable.metrics.push auto.include.jmx.reporter

	acks batch.size buffer.memory linger.ms max.block.ms delivery.timeout.ms enable.idempotence
	max.in.flight.requests.per.connection compression.gzip.level compression.lz4.level
	compression.zstd.level partitioner.adaptive.partitioning.enable transactional.id
	partitioner.availability.timeout.ms transaction.timeout.ms transaction.two.phase.commit.enable

	fetch.max.* fetch.min.bytes max.partition.fetch.bytes check.crcs enable.auto.commit share.*
	auto.commit.interval.ms session.timeout.ms heartbeat.interval.ms group.instance.id
	group.protocol group.remote.assignor partition.assignment.strategy allow.auto.create.topics
	internal.throw.on.fetch.stable.offset.unsupported`)

// overridable lists the client settings that package pipeline implements, by client.
var overridable = map[string][]string{
	"producer.": {"max.request.size", "compression.type"},
	"consumer.": {"group.id", "auto.offset.reset", "max.poll.records", "max.poll.interval.ms"},
}

var misplaced = Ignored("It is given for a client to which it does not apply.",
	strings.Join(slices.Concat(overridable["producer."], overridable["consumer."]), " "))

const (
	serialization = "org.apache.kafka.common.serialization.ByteArray"
	monitoring    = "io.confluent.monitoring.clients.interceptor.Monitoring"
	useConverters = "the format is set by key.converter and value.converter; use those"
	byKey         = "records are partitioned by key, as by Kafka's default partitioner; " +
		"to change the key, use a transform such as ValueToKey"
)

// clientBehavior could change the data, so only the values that match the worker are accepted.
var clientBehavior = []connect.Setting{
	{Name: "config.providers", Prefix: true, Ignored: true, Doc: "The worker resolves references."},
	only("isolation.level", "sinks read only committed records; use read_committed",
		"read_committed"),
	only("exclude.internal.topics", "topics.regex skips internal topics; list them in topics",
		"true"),
	only("partitioner.class", byKey,
		"org.apache.kafka.clients.producer.internals.DefaultPartitioner"),
	only("partitioner.ignore.keys", byKey, "false"),
	only("key.serializer", useConverters, serialization+"Serializer"),
	only("value.serializer", useConverters, serialization+"Serializer"),
	only("key.deserializer", useConverters, serialization+"Deserializer"),
	only("value.deserializer", useConverters, serialization+"Deserializer"),
	only("interceptor.classes", "Java interceptors cannot run here; replace one that changes "+
		"records with a transform, and drop one that only monitors them",
		monitoring+"ProducerInterceptor", monitoring+"ConsumerInterceptor"),
}

// connectionKeys select a cluster and authenticate to it.
const connectionKeys = "bootstrap.servers bootstrap.controllers security.protocol ssl.* sasl.*"

// like returns a copy of template for each of the names, which have the syntax of Ignored.
func like(template connect.Setting, names string) (all []connect.Setting) {
	for name := range strings.FieldsSeq(names) {
		template.Name, template.Prefix = strings.CutSuffix(name, "*")
		template.Prefix = template.Prefix || strings.HasSuffix(name, ".")
		all = append(all, template)
	}
	return all
}

// Ignored declares settings without effect. White space separates the names, and one that ends in a
// dot or * is a prefix.
func Ignored(reason, names string) []connect.Setting {
	return like(connect.Setting{Ignored: true, Doc: reason}, names)
}

// only returns a setting that is ignored if it has one of the values, and otherwise rejected.
func only(name, otherwise string, values ...string) connect.Setting {
	return connect.Setting{Name: name, Ignored: true, Unsupported: otherwise, Values: values}
}

// perClient returns the settings once for each client, with infix after the client's prefix.
func perClient(infix string, settings ...[]connect.Setting) (all []connect.Setting) {
	for _, client := range clients {
		for _, s := range slices.Concat(settings...) {
			s.Name = client + infix + s.Name
			all = append(all, s)
		}
	}
	return all
}
