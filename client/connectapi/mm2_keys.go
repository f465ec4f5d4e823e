package connectapi

import (
	"regexp"
	"strings"
)

// connectionKey matches the client properties that a cluster inherits from the top level, and that
// its consumers, producers and admin clients inherit from it.
var connectionKey = anyOf(`bootstrap.servers security.protocol ssl.* sasl.*`)

// converterKey matches the worker properties that are defaults for connectors.
var converterKey = anyOf(`(key|value|header).converter*`)

// connectorKey matches the settings that connectors inherit from the top level. MirrorMaker passes
// on only those that its connectors declare, so it ignores consumer.auto.offset.reset there.
var connectorKey = anyOf(`enabled tasks.max transforms predicates admin.timeout.ms offset.lag.max
	errors.(tolerance|log.enable|log.include.messages|retry.timeout|retry.delay.max.ms)
	(source|target).cluster.alias replication.policy.* replication.factor forwarding.admin.class
	topics groups (topics|groups|config.properties).(exclude|blacklist)
	(topic|group|config.property).filter.class heartbeats.replication.enabled
	(checkpoints|heartbeats|offset-syncs).topic.replication.factor
	(refresh.(topics|groups)|emit.(checkpoints|heartbeats)).(enabled|interval.seconds)
	sync.(topic.configs|topic.acls|group.offsets).(enabled|interval.seconds)
	unidentified.copies (source|target).schemas.topic
	preserve.timestamps mirrormaker.(group.id|offsets.topics)`)

// owners lists the settings that only some kinds of connector use. The others do not receive them,
// because they would report them as having no effect.
var owners = map[string]*regexp.Regexp{
	"Source": anyOf(`replication.factor offset-syncs.* offset.lag.max config.propert* refresh.topics.*
		sync.topic.* use.defaults.from preserve.timestamps mirrormaker.*
		unidentified.copies (source|target).schemas.topic
		(source.)?consumer.(isolation.level|auto.offset.reset|fetch.max.bytes)`),
	"Checkpoint": anyOf(`groups* checkpoints.*
		(refresh.groups|emit.checkpoints|sync.group.offsets).*`),
	"Heartbeat": anyOf(`emit.heartbeats.* heartbeats.topic.*`),
	"Source Checkpoint": anyOf(`topics* replication.policy.* heartbeats.replication.enabled
		(source.)?consumer.*`),
}

// producerKey matches the producer properties that a connector can override.
var producerKey = anyOf(`max.request.size compression.type`)

// inventedSwitch matches keys such as replication.enabled, which people add to flows and
// MirrorMaker ignores. Each of its own switches has at least two words before "enabled".
var inventedSwitch = regexp.MustCompile(`^\w+\.enabled$`)

var aliasKey, anyKey = anyOf(`alias`), anyOf(`*`)

// anyOf compiles patterns in which "." is literal and "*" stands for any text.
func anyOf(patterns string) *regexp.Regexp {
	patterns = strings.NewReplacer(".", `\.`, "*", ".*").Replace(patterns)
	return regexp.MustCompile("^(" + strings.Join(strings.Fields(patterns), "|") + ")$")
}
