package shape

import (
	"fmt"
	"time"

	"odradek/core/metadata/config"
)

// IdleExpiry is the lifetime of unused offsets, producer IDs and transactional IDs under
// HousekeepingSettings.
const IdleExpiry = time.Minute

// HousekeepingSettings returns the settings that run periodic tasks at the given interval and
// expire unused state after IdleExpiry. They restore the default timeouts, under which an idle
// cluster is stable.
func HousekeepingSettings(interval time.Duration) (flags []config.Entry) {
	set := func(value any, names ...string) {
		for _, name := range names {
			flags = append(flags, config.Entry{Name: name, Value: fmt.Sprint(value)})
		}
	}
	set(interval.Milliseconds(), config.RetentionCheckMs, config.CleanerBackoffMs,
		config.OffsetsRetentionCheckIntervalMs, config.TransactionCleanupIntervalMs,
		"log.segment.delete.delay.ms")
	set(IdleExpiry.Milliseconds(), config.ProducerIDExpirationMs, config.TransactionalIDExpirationMs)
	set(int(IdleExpiry/time.Minute), config.OffsetsRetentionMinutes)
	set(time.Hour.Milliseconds(), "log.roll.ms")
	set(config.RackAwareSelector, config.ReplicaSelector)
	for _, d := range config.General() {
		switch d.Name {
		case config.ReplicaLagTimeMs, config.ReplicaFetchWaitMs, config.BrokerSessionMs,
			config.BrokerHeartbeatMs, config.QuorumFetchTimeout, config.QuorumElectionTimeout,
			config.CleanerIOBytesPerSecond, config.OffsetsCommitTimeoutMs:
			set(d.Default, d.Name)
		}
	}
	return flags
}
