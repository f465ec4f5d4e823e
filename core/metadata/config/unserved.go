package config

import (
	"errors"
	"fmt"
	"strings"
)

// ErrUnknownSetting is wrapped by the error for a name that means nothing.
var ErrUnknownSetting = errors.New("unknown setting")

// ErrNotServed is wrapped by the error for a setting of Kafka's that would have
// to change what the node does and cannot.
var ErrNotServed = errors.New("not served")

// unserved is a setting of Kafka's that a node here does not have. It may end
// in a dot, for all that begin so.
type unserved struct {
	name string
	// refused: to go on without it would not be what the person asked for.
	// Otherwise it is taken with a warning.
	refused bool
	// harmless is a value that is never refused: it asks for what is so anyway.
	// The empty one asks for nothing.
	harmless string
	// reason ends the sentence "name ...".
	reason string
}

// Reasons that several settings share.
const (
	noThreads   = "sizes threads or buffers that this broker does not have"
	noShare     = "is about share groups, which this broker does not coordinate"
	noStreams   = "is about streams groups, which this broker does not coordinate"
	noPlugins   = "names a Java class, which this broker cannot load"
	noRemote    = "is about remote storage, which this broker does not have"
	noQuorum    = "is about Kafka's controller quorum, which has no such setting here"
	noReplicas  = "is about replication between brokers, which has no such setting here"
	noMetrics   = "is about Java metrics, which this broker does not have"
	noQuotas    = "is not a setting of quotas: they are set with `odradek quotas set`"
	noFlushing  = "tunes Kafka's checkpoints; flush.policy says when writes reach the disk"
	noTelemetry = "is not a setting of client metrics: see telemetry.enable"
)

// unservedSettings is in the order in which a name is looked up: the first row
// that fits counts, so that exact names stand before prefixes.
//
//tidy:allow package-variable a read-only table
var unservedSettings = [...]unserved{
	{name: "broker.id", refused: true, reason: "is node.id's old name: write node.id"},
	{name: "broker.id.generation.enable", reason: "is about brokers without a node.id"},
	{name: "zookeeper.", refused: true,
		reason: "is about ZooKeeper, which is not needed: take it out"},
	{name: "controller.", reason: noQuorum},
	{name: "metadata.log.dir", refused: true,
		reason: "asks for a second directory: the metadata log stands in log.dirs"},
	{name: "metadata.", reason: noQuorum},
	{name: "internal.metadata.", reason: noQuorum},
	{name: "server.max.startup.time.ms", reason: noQuorum},
	{name: "unclean.leader.election.interval.ms", reason: noReplicas},
	{name: "initial.broker.registration.timeout.ms", reason: noQuorum},
	{name: "early.start.listeners", reason: noQuorum},
	{name: "num.replica.alter.log.dirs.threads", reason: noThreads},
	{name: "num.replica.fetchers", reason: noReplicas},
	{name: "num.network.threads", reason: noThreads},
	{name: "num.io.threads", reason: noThreads},
	{name: "num.recovery.threads.per.data.dir", reason: noThreads},
	{name: "background.threads", reason: noThreads},
	{name: "socket.", reason: noThreads},
	{name: "queued.max.requests", reason: noThreads},
	{name: "request.timeout.ms", reason: noQuorum},
	{name: "max.connections.per.ip.overrides", refused: true,
		reason: "is not served: max.connections.per.ip holds for every address"},
	{name: "fetch.purgatory.purge.interval.requests", reason: noThreads},
	{name: "producer.purgatory.purge.interval.requests", reason: noThreads},
	{name: "delete.records.purgatory.purge.interval.requests", reason: noThreads},
	{name: "share.", reason: noShare},
	{name: "group.share.", reason: noShare},
	{name: "group.streams.", reason: noStreams},
	{name: "group.coordinator.threads", reason: noThreads},
	{name: "group.coordinator.background.threads", reason: noThreads},
	{name: "group.coordinator.cached.buffer.max.bytes", reason: noThreads},
	{name: "offsets.load.buffer.size", reason: noThreads},
	{name: "transaction.state.log.load.buffer.size", reason: noThreads},
	{name: "transaction.abort.timed.out.transaction.cleanup.interval.ms",
		reason: "is not needed: a transaction is aborted when its time is over"},
	{name: "transaction.two.phase.commit.enable", harmless: "false",
		reason: "asks for what is not finished in Kafka itself"},
	{name: "producer.id.expiration.check.interval.ms",
		reason: "is not needed: producers are looked after with the retention of their partitions"},
	{name: "add.partitions.to.txn.",
		reason: "is not needed: a producer's request waits for the end of its last transaction"},
	{name: "replica.fetch.min.bytes", reason: noReplicas},
	{name: "replica.", reason: noReplicas},
	{name: "replication.quota.", reason: noReplicas},
	{name: "leader.replication.throttled.rate", reason: noReplicas},
	{name: "follower.replication.throttled.rate", reason: noReplicas},
	{name: "alter.log.dirs.", reason: noReplicas},
	{name: "auto.leader.rebalance.enable", reason: noReplicas},
	{name: "leader.imbalance.", reason: noReplicas},
	{name: "controlled.shutdown.", reason: noReplicas},
	{name: "follower.fetch.last.tiered.offset.enable", reason: noRemote},
	{name: "unstable.", harmless: "false", refused: true,
		reason: "asks for what is not finished in Kafka itself"},
	{name: "cordoned.log.dirs", refused: true,
		reason: "asks for a second log directory: a node has one"},
	{name: "log.dir.failure.timeout.ms", reason: noReplicas},
	{name: "log.cleaner.threads", reason: "sizes threads: here each shard has one cleaner"},
	{name: "log.flush.", reason: noFlushing},
	{name: "log.initial.task.delay.ms", reason: "delays work that begins here when it is due"},
	{name: "log.message.format.version", reason: "is of the past: there is one message format"},
	{name: "log.message.timestamp.difference.max.ms", refused: true,
		reason: "is of the past: write log.message.timestamp.before.max.ms and" +
			" log.message.timestamp.after.max.ms"},
	{name: "inter.broker.protocol.version", reason: "is of the past: there is metadata.version"},
	{name: "remote.log.storage.system.enable", harmless: "false", refused: true, reason: noRemote},
	{name: "remote.", reason: noRemote},
	{name: "quota.", reason: noQuotas},
	{name: "client.quota.callback.class", refused: true, reason: noPlugins},
	{name: "create.topic.policy.class.name", refused: true, reason: noPlugins},
	{name: "alter.config.policy.class.name", refused: true, reason: noPlugins},
	{name: "config.providers", refused: true, reason: noPlugins},
	{name: "metric.reporters", reason: noMetrics},
	{name: "metrics.", reason: noMetrics},
	{name: "kafka.metrics.", reason: noMetrics},
	{name: "auto.include.jmx.reporter", reason: noMetrics},
	{name: "telemetry.", reason: noTelemetry},
	{name: "ssl.provider", refused: true, reason: noPlugins},
	{name: "ssl.engine.factory.class", refused: true, reason: noPlugins},
	{name: "ssl.", refused: true,
		reason: "is not among the settings of TLS: `odradek serve --settings` lists all of them"},
	{name: "security.providers", refused: true, reason: noPlugins},
	{name: "sasl.kerberos.", reason: "is about Kerberos, which this broker does not have"},
	{name: "sasl.oauthbearer.scope.claim.name", reason: "is not needed: scopes grant nothing here"},
	{name: "sasl.oauthbearer.jwks.endpoint.retry.",
		reason: "is not needed: keys that could not be read are tried again within a minute"},
	{name: "sasl.", refused: true,
		reason: "is for Java classes that log in, which this broker cannot load"},
	{name: listenerPrefix, refused: true, reason: "is no setting that a listener has for itself"},
	{name: "delegation.token.expiry.check.interval.ms",
		reason: "is not needed: expired tokens are refused, and removed when new ones are made"},
	{name: "delegation.token.", refused: true,
		reason: "is of the past: write delegation.token.secret.key"},
	{name: "principal.builder.class", refused: true, reason: noPlugins},
}

// findUnserved returns the row for a name; ok is false when Kafka has no such
// setting either, as far as this table knows. A name that a row only covers by
// its beginning is rather a slip of the finger if a served one is close.
func findUnserved(name string) (row unserved, ok bool) {
	for _, row := range unservedSettings {
		if row.name == name {
			return row, true
		}
	}
	if _, ofTopic := Topic(name); ofTopic {
		return unserved{}, false
	}
	if _, ofGroup := Group(name); ofGroup {
		return unserved{}, false
	}
	if isSlip(name) {
		return unserved{}, false
	}
	for _, row := range unservedSettings {
		if strings.HasSuffix(row.name, ".") && strings.HasPrefix(name, row.name) {
			return row, true
		}
	}
	return unserved{}, false
}

// slipEditsMax is how far from a served name a slip of the finger leads.
const slipEditsMax = 2

func servedNames() []string {
	names := make([]string, len(brokerDefinitions))
	for i := range brokerDefinitions {
		names[i] = brokerDefinitions[i].Name
	}
	return names
}

// takeUnserved answers for a name that is none of Brokers.
func takeUnserved(name, value string) (warning string, err error) {
	row, ok := findUnserved(name)
	switch {
	case !ok:
		return "", unknownSetting(name)
	case !row.refused:
		return name + " is taken and has no effect: it " + row.reason, nil
	case value == row.harmless:
		return "", nil
	}
	return "", fmt.Errorf("%w: %s %s", ErrNotServed, name, row.reason)
}

// WhyNotServed is the error for a name that is none of Brokers: that it is not
// served and why, or what could have been meant.
func WhyNotServed(name string) error {
	if row, ok := findUnserved(name); ok {
		return fmt.Errorf("%w: %s %s", ErrNotServed, name, row.reason)
	}
	return unknownSetting(name)
}

// unknownSetting says what could have been meant.
func unknownSetting(name string) error {
	if topic, ok := Topic(name); ok {
		if len(topic.Synonyms) > 0 {
			return fmt.Errorf("%w %q: it belongs to a topic; for all topics write %q",
				ErrUnknownSetting, name, topic.Synonyms[0].Name)
		}
		return fmt.Errorf("%w %q: it belongs to a topic and can only be set there",
			ErrUnknownSetting, name)
	}
	if group, ok := Group(name); ok {
		return fmt.Errorf("%w %q: it belongs to a group; for all groups write %q",
			ErrUnknownSetting, name, group.Synonyms[0].Name)
	}
	if near, ok := Nearest(name, servedNames()); ok {
		return fmt.Errorf("%w %q: did you mean %q?", ErrUnknownSetting, name, near)
	}
	return fmt.Errorf("%w %q", ErrUnknownSetting, name)
}
