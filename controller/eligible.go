package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
)

// A partition whose ISR is smaller than min.insync.replicas rejects writes with acks=all. A replica
// that leaves the ISR at that point therefore has every acknowledged record, and may lead if the
// others are lost. It joins the eligible leader replicas (ELR).
//
//	                      leader   ISR       ELR           replicas 1,2,3, min.insync.replicas 2
//	2 falls behind        1        1,3
//	3 falls behind        1        1         3
//	1 is fenced           3        3         1             no leader without the ELR
//	2 catches up          3        2,3
//
// A leader does not advance the high watermark past a record that an ELR member lacks. The leader
// does this regardless of its own min.insync.replicas, so no data is lost if nodes disagree on that
// setting. Source: KIP-966.
const (
	// EligibleFeature at level 1 makes the controller maintain the ELR.
	EligibleFeature = "eligible.leader.replicas.version"
	// eligibleFrom is the first metadata.version that supports the ELR, 4.0-IV1.
	eligibleFrom = 23
	// DurableFeature is registered by a broker that flushes records before acknowledging them, and so
	// stays in the ELR after a crash. The feature only describes the broker, and is never finalized.
	DurableFeature = "odradek.durable.acknowledgements"
)

// ClusterFeatures returns Features plus the features that only cluster nodes support.
func ClusterFeatures() []record.Feature {
	return append([]record.Feature{{Name: EligibleFeature, Min: 0, Max: 1}}, Features()...)
}

// BootstrapCluster returns the record that enables the ELR in a new cluster, or in a cluster that
// grows from a standalone node. Call it after Bootstrap. It returns nil if any broker has already
// registered the feature, because an operator may then have disabled it on purpose.
func BootstrapCluster(img *image.Image) []record.Record {
	level, known := img.Feature(MetadataVersionFeature)
	if _, on := img.Feature(EligibleFeature); on || known && level < ownMetadataFrom {
		return nil
	}
	for range img.Controllers() {
		return nil // a controller has registered, so the cluster is not new
	}
	for b := range img.Brokers() {
		if (View{Image: img}).hasFeature(b.ID, EligibleFeature) {
			return nil
		}
	}
	return []record.Record{&record.FeatureLevelRecord{Name: EligibleFeature, Level: 1}}
}

// eligible returns the ELR after the change. c.isr must already hold the new ISR.
func (c *partitionChange) eligible(unclean bool) []kafka.BrokerID {
	next := []kafka.BrokerID{}
	if unclean || (len(c.isr) > 0 && !c.underMinISR()) || c.view.Variant.Get().NoELR {
		return next
	}
	for _, id := range slices.Concat(c.old.ELR, c.old.ISR) {
		// Normally only a broker with DurableFeature or RecoveryFeature is eligible. If the ISR is empty,
		// as Apache Kafka can leave it, keep the ELR regardless of features.
		if c.mayBeEligible(id) && !slices.Contains(c.isr, id) &&
			(len(c.isr) == 0 || c.view.hasFeature(id, DurableFeature) ||
				c.view.hasFeature(id, RecoveryFeature)) {
			next = append(next, id)
		}
	}
	return next
}

// underMinISR reports whether the ELR is enabled and the new ISR is below min.insync.replicas.
func (c *partitionChange) underMinISR() bool {
	level, _ := c.view.Image.Feature(EligibleFeature)
	if level == 0 || len(c.isr) == len(c.replicas) {
		return false
	}
	return len(c.isr) < c.minISR() && c.view.Layers().Clustered()
}

// minISR returns the ISR size that acks=all requires after the change.
func (c *partitionChange) minISR() int {
	topic := c.view.Image.TopicByID(c.topic)
	return c.view.MinISR(topic.Name).For(len(c.replicas) - len(c.adding))
}

func (c *partitionChange) mayBeEligible(id kafka.BrokerID) bool {
	return id != c.disqualified && slices.Contains(c.replicas, id)
}

// hasFeature reports whether a broker is registered with a feature.
func (v View) hasFeature(id kafka.BrokerID, name string) bool {
	b := v.Image.Broker(id)
	return b != nil && slices.ContainsFunc(b.Features,
		func(f record.Feature) bool { return f.Name == name })
}

// electEligible makes the first ELR member that can lead the sole ISR member, and reports whether
// it found one.
func (c *partitionChange) electEligible() bool {
	at := slices.IndexFunc(c.replicas, func(id kafka.BrokerID) bool {
		return slices.Contains(c.old.ELR, id) && c.mayBeEligible(id) && c.mayLead(id)
	})
	if at >= 0 {
		c.isr = []kafka.BrokerID{c.replicas[at]}
	}
	return at >= 0
}

// disqualify removes a replica that has lost records from the ISR and the ELR. If the replica is
// the last ISR member, an ELR member takes its place. It reports false if there is no such
// substitute, or if the partition is in unclean recovery and the replica is in the last known ELR.
func (c *partitionChange) disqualify(id kafka.BrokerID) bool {
	c.disqualified = id
	if NeedsRecovery(c.old) {
		return !slices.Contains(c.view.lastCandidates(c.old), id)
	}
	if rest := order.Without(c.isr, id); len(rest) > 0 || len(c.isr) == 0 {
		c.isr = rest
		return true
	}
	if len(c.old.ELR) > 0 {
		c.isr = c.old.ELR[:1]
	}
	return len(c.old.ELR) > 0
}

// MayDisqualify reports whether a non-leader that has lost records may ask to be removed from the
// ISR and the ELR. It may if it is in the ELR, or if it is the last ISR member and an ELR member
// can take its place.
func MayDisqualify(p *image.Partition, id kafka.BrokerID) bool {
	return p.Leader != id && len(p.ELR) > 0 &&
		(slices.Contains(p.ELR, id) || slices.Equal(p.ISR, []kafka.BrokerID{id}))
}

// SettleEligible returns the records that remove unneeded ELR members, which would otherwise hold
// back the high watermark. Call it after min.insync.replicas or the ELR feature changes, or after a
// broker is unregistered.
func (v View) SettleEligible() (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if len(old.ELR) == 0 {
				continue
			}
			if change := v.changeOf(topic.ID, kafka.Partition(p), old).record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}
