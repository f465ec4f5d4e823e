package shape

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

// notDrawn lists, by reason, the numeric settings that have no row in lifetimes.go.
var notDrawn = map[string]string{
	"it is no lifetime, interval or optional limit": `node.id shards num.partitions
		default.replication.factor min.insync.replicas compression.gzip.level compression.lz4.level
		compression.zstd.level index.interval.bytes segment.index.bytes min.cleanable.dirty.ratio
		log.cleaner.dedupe.buffer.size log.cleaner.io.buffer.load.factor log.cleaner.io.buffer.size
		offsets.topic.compression.codec offsets.topic.num.partitions offsets.topic.replication.factor
		share.coordinator.state.topic.compression.codec share.coordinator.state.topic.min.isr
		share.coordinator.state.topic.num.partitions share.coordinator.state.topic.replication.factor
		transaction.state.log.min.isr transaction.state.log.num.partitions
		transaction.state.log.replication.factor share.redelivery.backoff.multiplier
		streams.num.standby.replicas replica.fetch.min.bytes`,

	"the timeouts between nodes depend on each other; see drawClusterTimes": `
		broker.heartbeat.interval.ms broker.session.timeout.ms replica.lag.time.max.ms
		replica.fetch.wait.max.ms log.dir.stall.timeout.ms controller.quorum.fetch.timeout.ms
		controller.quorum.election.timeout.ms controller.quorum.election.backoff.max.ms
		controller.quorum.retry.backoff.ms`,

	"it follows the pace of a group's clients, and is unset in runs without that kind of group": `
		consumer.session.timeout.ms consumer.heartbeat.interval.ms share.session.timeout.ms
		share.heartbeat.interval.ms streams.session.timeout.ms streams.heartbeat.interval.ms`,

	"it only bounds another setting": `group.min.session.timeout.ms group.max.session.timeout.ms
		group.consumer.min.assignment.interval.ms group.consumer.max.assignment.interval.ms
		group.consumer.min.heartbeat.interval.ms group.consumer.max.heartbeat.interval.ms
		group.consumer.min.session.timeout.ms group.consumer.max.session.timeout.ms
		group.share.min.assignment.interval.ms group.share.max.assignment.interval.ms
		group.share.min.delivery.count.limit group.share.max.delivery.count.limit
		group.share.min.heartbeat.interval.ms group.share.max.heartbeat.interval.ms
		group.share.min.partition.max.record.locks group.share.max.partition.max.record.locks
		group.share.min.record.lock.duration.ms group.share.max.record.lock.duration.ms
		group.share.min.session.timeout.ms group.share.max.session.timeout.ms
		group.streams.min.assignment.interval.ms group.streams.max.assignment.interval.ms
		group.streams.min.heartbeat.interval.ms group.streams.max.heartbeat.interval.ms
		group.streams.min.session.timeout.ms group.streams.max.session.timeout.ms
		group.streams.min.task.offset.interval.ms group.streams.max.standby.replicas
		group.streams.max.warmup.replicas`,

	"the broker only passes it on to clients": `streams.acceptable.recovery.lag
		streams.task.offset.interval.ms`,

	"a run has too little data for its minimum; small indexes roll segments instead": `segment.bytes
		offsets.topic.segment.bytes transaction.state.log.segment.bytes
		share.coordinator.state.topic.segment.bytes`,

	"the clients' batches and requests must fit": `max.message.bytes max.decompressed.message.bytes
		offset.metadata.max.bytes socket.request.max.bytes sasl.server.max.receive.size
		telemetry.max.bytes`,

	"the workload Healing draws it, and other runs expect replicas to stay in place": `
		cluster.healing.bytes.per.second cluster.healing.delay.ms cluster.healing.interval.ms
		cluster.healing.disk.high.percent cluster.healing.disk.low.percent
		cluster.healing.max.failed.percent cluster.healing.max.moves`,

	"the faults or scenarios that reach it set it": `client.state.max.bytes clock.probation.ms
		log.dir.failure.timeout.ms log.scrub.bytes.per.second log.scrub.interval.ms
		metadata.memory.max.bytes`,

	"the checks of tiered storage need prompt uploads": `remote.log.manager.task.interval.ms
		remote.copy.lag.bytes remote.copy.lag.ms`,

	"it delays or rejects healthy clients, for which the checks have no bound": `
		max.connection.creation.rate group.share.max.share.sessions
		connection.failed.authentication.delay.ms quota.window.num quota.window.size.seconds
		controller.quota.window.num controller.quota.window.size.seconds`,

	"secured runs set it for each mechanism, or choose their tokens' lifetimes instead": `
		connections.max.reauth.ms sasl.login.refresh.buffer.seconds
		sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor
		sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms
		sasl.oauthbearer.clock.skew.seconds`,

	"it configures a part that is not simulated": `metrics.max.group.offsets metrics.max.groups
		metrics.max.partitions socket.receive.buffer.bytes socket.send.buffer.bytes
		sasl.login.connect.timeout.ms sasl.login.read.timeout.ms
		sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.nbf.seconds
		sasl.oauthbearer.jwks.endpoint.refresh.ms`,
}

// A topic or group setting and its node defaults count as one setting.
func TestEveryNumberIsDrawn(t *testing.T) {
	known := map[string]bool{}
	for _, row := range slices.Concat(nodeLifetimes, ownLifetimes) {
		known[row.name] = true
	}
	for _, names := range notDrawn {
		for name := range strings.FieldsSeq(names) {
			if known[name] || definitionOf(name) == nil {
				t.Errorf("notDrawn has %s, which is drawn or does not exist", name)
			}
			known[name] = true
		}
	}
	for _, d := range slices.Concat(config.Topics(), config.Groups()) {
		for _, synonym := range d.Synonyms {
			known[d.Name] = known[d.Name] || known[synonym.Name]
		}
		for _, synonym := range d.Synonyms {
			known[synonym.Name] = known[d.Name]
		}
	}
	numeric := []config.Type{config.Int, config.Short, config.Long, config.Double}
	for _, d := range slices.Concat(config.Brokers(), config.Topics(), config.Groups()) {
		if slices.Contains(numeric, d.Type) && !d.Inert && !known[d.Name] {
			t.Errorf("add %s to a table in lifetimes.go, or with a reason to notDrawn", d.Name)
		}
	}
}

func TestNodesAcceptEveryKindOfLifetime(t *testing.T) {
	type kind struct {
		name           string
		isShort, isSet bool
	}
	seen := map[kind]bool{}
	for seed := range uint64(200) {
		s := &Shape{Seed: seed, Tiering: &Tiering{}, GroupFuzzers: int(seed % 2)}
		s.DrawLifetimes()
		if _, _, err := config.Load(config.Sources{Flags: s.Settings}); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		for _, row := range nodeLifetimes {
			seen[kind{row.name, s.IsShort(row.name), s.setting(row.name) != ""}] = true
		}
	}
	for _, row := range nodeLifetimes {
		hasLong := seen[kind{row.name, false, true}] || row.long == span{}
		hasShort := seen[kind{row.name, true, true}] || row.short == span{}
		if !hasShort || !hasLong || !seen[kind{row.name, false, false}] {
			t.Errorf("%s is never short, never long or never unset", row.name)
		}
	}
}
