package javaconfig

import (
	"slices"
	"strings"

	"odradek/connect"
)

const override = "override."

// IsOverride reports whether a key has a prefix such as producer.override.
func IsOverride(key string) bool {
	return slices.ContainsFunc(clients,
		func(client string) bool { return strings.HasPrefix(key, client+override) })
}

const sharedConnection = "all connectors use the worker's connection; run this one with a " +
	"`connect run` or worker of its own, and move the setting, without the prefix, to that " +
	"process's worker properties file"

// Overrides classifies the client overrides that package pipeline does not implement.
var Overrides = perClient(override, clientTuning, misplaced, clientBehavior,
	[]connect.Setting{only("security.protocol", sharedConnection, "PLAINTEXT")},
	like(connect.Setting{Unsupported: sharedConnection}, "bootstrap.controllers ssl.* sasl.*"),
	// The worker checks that these are the addresses of its own cluster.
	[]connect.Setting{{Name: "bootstrap.servers"}})

// Leftovers classifies the other keys of a connector that neither the worker nor the plugin
// declares.
var Leftovers = slices.Concat(
	[]connect.Setting{
		{Name: "config.providers", Prefix: true}, // implemented by package worker
		only("csfle.enabled", "field-level encryption is not supported; keep this connector on its "+
			"current platform", "false"),
		{Name: "offsets.storage.topic", Unsupported: "a connector cannot have an offset topic of " +
			"its own; move the topic's name to offset.storage.topic in the worker properties file"},
	},
	Ignored("Plugins are compiled in, and the worker manages their tasks and transactions.", `
		connector.plugin.version tasks.max.enforce config.action.reload task.class
		transaction.boundary.interval.ms header.converter.*`),
	Ignored("It applies only to sinks.", "topics topics.regex errors.deadletterqueue.*"),
	Ignored("It applies only to sources, or to a group that topic.creation.groups does not list.",
		"topic.creation.* exactly.once.support transaction.boundary"),
	Ignored("It configures a worker, a broker or a converter, and Kafka also ignores it here.", `
		bootstrap.servers security.protocol sasl.* ssl.endpoint.identification.algorithm listeners
		producer.* consumer.* admin.* rest.* connector.client.config.override.policy
		auto.create.topics.enable schemas.enable principal.service.*`),
	Ignored("Kafka has no such setting either, and failed tasks are retried.", "errors.retry.*"),
	Ignored("It is a comment.", "_* #* //* comment* $comment description"),
	workerTuning, clientTuning, misplaced)

// ConverterLeftovers are the settings of other converters, which remain when a class is replaced.
var ConverterLeftovers = Ignored("It belongs to another converter.", `
	plugin.version converter.type schemas.enable schemas.cache.size decimal.format converter.encoding
	replace.null.with.default schema.registry.* basic.auth.* bearer.auth.* apicurio.*
	auto.register.schemas use.latest.version latest.compatibility.strict normalize.schemas
	enhanced.avro.schema.support connect.meta.data scrub.invalid.names key.subject.name.strategy
	value.subject.name.strategy ignore.default.for.nullables optional.for.nullables
	wrapper.for.nullables enhanced.protobuf.schema.support use.optional.for.nonrequired
	ignore.unknown.fields`)
