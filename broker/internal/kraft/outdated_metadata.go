package kraft

import (
	"odradek/controller/lineage"
	"odradek/controller/quorum"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// After a fork of the quorum or a restore of the metadata directory, the metadata may lack
// elections and producer IDs that the logs already have. A reused leader epoch would hide that
// replicas have diverged. The batches of a reused producer ID could be acknowledged as duplicates
// and dropped.

const (
	// producerIDsPerGeneration is the size of the producer ID range of one quorum generation; every
	// fork starts a new generation. The size exceeds the Unix time in milliseconds, which
	// catchUpWithLogs uses as an offset into the range. All IDs stay below 2^53, so JavaScript
	// represents them exactly.
	producerIDsPerGeneration = 1 << 42
	// skippedProducerIDs is the number of extra IDs skipped after a restore, to allow for a wrong
	// clock or a burst of producers. At one ID per millisecond it corresponds to almost five hours.
	skippedProducerIDs = 1 << 24
)

// firstProducerID returns the start of the range of IDs for the generation of a quorum epoch.
func firstProducerID(epoch kafka.LeaderEpoch) kafka.ProducerID {
	return kafka.ProducerID(epoch/quorum.GenerationGap) * producerIDsPerGeneration
}

// skipProducerIDs returns a record after which no ID below next is assigned.
func skipProducerIDs(next kafka.ProducerID) record.Record {
	return &record.ProducerIDsRecord{BrokerID: kafka.NoBroker, BrokerEpoch: -1, NextProducerID: next}
}

// beginFork is beginGeneration for a fork that the voter set does not show yet. Its records must
// precede the new voter set, so that a failover cannot separate them from the list of lost voters.
func (c *activeController) beginFork() []record.Record {
	lost := c.manager.member.NewlyLost(c.image.Quorum().Voters)
	if len(lost) == 0 || c.image.TopicCount() == 0 { // a log without topics may need bootstrapping
		return nil
	}
	return c.beginGeneration(lost)
}

// beginGeneration returns the records that move leader epochs and producer IDs into the range of
// the quorum's generation, or nil if they are already there. If voters were just lost, they also
// discard the ISRs, which may be outdated. A cluster that Odradek 0.3 has forked begins its
// generation much later, after its upgrade, and keeps its ISRs.
func (c *activeController) beginGeneration(lost []kafka.BrokerID) (records []record.Record) {
	current, epoch := c.image, c.log.epoch()
	if current.NextProducerID() >= firstProducerID(epoch) {
		return nil
	}
	for topic := range current.Topics() {
		for i, p := range topic.Partitions() {
			r := p.Record(topic.ID, i)
			r.LeaderEpoch = max(p.LeaderEpoch+1, epoch-epoch%quorum.GenerationGap)
			r.PartitionEpoch++
			if len(lost) > 0 {
				lineage.DiscardISR(r, current, lost)
			}
			records = append(records, r)
		}
	}
	// The producer ID record comes last because it marks the change as complete. If the change is only
	// partly written, the next controller repeats it.
	return append(records, skipProducerIDs(firstProducerID(epoch)))
}

// catchUpWithLogs returns records that raise a standalone node's leader epochs and next producer ID
// above those in its logs. They are needed if the metadata was restored from an older backup.
func (m *Manager) catchUpWithLogs(current *image.Image) (records []record.Record) {
	for topic := range current.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if epoch := m.store.RecoveredEpoch(id); epoch > p.LeaderEpoch {
				r := p.Record(topic.ID, i)
				r.LeaderEpoch, r.PartitionEpoch = epoch, p.PartitionEpoch+1
				records = append(records, r)
			}
		}
	}
	// Derive the next producer ID from the clock. If it depended only on the metadata, restoring the
	// same backup twice would reuse IDs. This requires a correct clock, and fewer than 1,000 new
	// producers per second on average.
	next := firstProducerID(m.metadataLog.epoch()) + kafka.ProducerID(m.World.Clock.Wall())
	switch {
	case len(records) > 0:
		m.World.Log.Warn("the metadata is older than the logs; advancing leader epochs and producer IDs",
			"partitions", len(records),
			"remedy", "repeat any newer changes of topics, configs, users and ACLs")
		next = max(next, current.NextProducerID()) + skippedProducerIDs
	case len(m.store.All) > 1 && current.TopicCount() > 0 && next > current.NextProducerID():
		// No log is ahead of the metadata, but skip producer IDs anyway. A restore can go undetected, for
		// example if the directory with the newer logs is absent.
	default:
		return nil
	}
	// The producer ID record comes first, so that the IDs are skipped even if the change is only
	// partly written.
	return append([]record.Record{skipProducerIDs(next)}, records...)
}
