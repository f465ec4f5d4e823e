package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A registering broker sends the epoch of its previous registration if its log directory has all
// records that it acknowledged under that epoch. Otherwise the restart is unclean, and the broker
// leaves every ISR and ELR. Source: KIP-966.
const (
	// UncleanEpoch is the PreviousBrokerEpoch of a broker that knows it may have lost records. No
	// registration has epoch 0, because the first record of the metadata log is a leader change.
	UncleanEpoch kafka.BrokerEpoch = 0
	// RecoveryFeature is registered by a broker that sends PreviousBrokerEpoch and takes part in
	// unclean recovery. It is never finalized.
	RecoveryFeature = "odradek.unclean.recovery"
)

// RestartsUncleanly reports whether a registering broker may have lost acknowledged records.
func (v View) RestartsUncleanly(request *kmsg.BrokerRegistrationRequest) bool {
	id, previous := kafka.BrokerID(request.BrokerID), kafka.BrokerEpoch(request.PreviousBrokerEpoch)
	before := v.Image.Broker(id)
	switch {
	case v.Variant.Get().TrustRestarts:
		return false
	case before == nil:
		return previous == UncleanEpoch
	case previous < 0:
		// The broker sent no epoch. The restart is clean only if the previous process had DurableFeature
		// and the new process is not Apache Kafka, which does not replay Odradek's journal.
		return !v.hasFeature(id, DurableFeature) || registeredByKafka(featuresOf(request))
	}
	// An epoch above the registered one also counts as clean: the log directory can be newer than the
	// metadata after a majority of the voters was lost.
	return previous < before.Epoch
}

// excludeUnclean returns the records that remove a broker from every ISR and ELR. If that empties
// both the ISR and the ELR of a partition, unclean recovery begins. A durable broker's replicas
// whose directory is not in dirs are left to registerDirs, because they are complete if it returns.
// Those of other brokers are not, and the registration that brings them back may be clean.
func (v View) excludeUnclean(id kafka.BrokerID, dirs []record.UUID) (records []record.Record) {
	level, _ := v.Image.Feature(MetadataVersionFeature)
	// Unclean recovery leaves the ISR empty. Avoid that if the ELR feature is off and Apache Kafka may
	// become the controller, because Kafka would then never elect a leader for the partition.
	_, keepsELR := v.Image.Feature(EligibleFeature)
	recovers := level >= eligibleFrom && (keepsELR || !v.hasKafkaVoter())
	unflushed := v.hasFeature(id, RecoveryFeature) && !v.hasFeature(id, DurableFeature)
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			at := old.Directory(id)
			absent := at.IsAssigned() && !slices.Contains(dirs, at)
			if len(old.Replicas) == 1 || !isCandidate(old, id) || absent && !unflushed {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.gone = id
			last := !c.disqualify(id) && recovers
			if last {
				c.isr = []kafka.BrokerID{}
			}
			if change := c.record(); change != nil {
				if last {
					change.LastKnownELR = []kafka.BrokerID{id}
				}
				records = append(records, change)
			}
		}
	}
	return records
}

// isCandidate reports whether a broker is in the ISR or the ELR.
func isCandidate(p *image.Partition, id kafka.BrokerID) bool {
	return slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)
}
