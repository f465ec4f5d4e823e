package controller

import (
	"slices"
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A partition that has fewer replicas in sync than min.insync.replicas takes no records with
// acks=all. So a replica that leaves then lacks nothing that was acknowledged, and may lead if the
// others are lost: it is one of the eligible leader replicas, the ELR.
//
//	                      leader   in sync   eligible      replicas 1,2,3, min.insync.replicas 2
//	2 falls behind        1        1,3
//	3 falls behind        1        1         3
//	1 is fenced           3        3         1             without the ELR nobody would lead
//	2 catches up          3        2,3
//
// A leader commits nothing that an eligible replica lacks. It needs no setting for that, so nothing
// is lost where nodes disagree on min.insync.replicas. Source: KIP-966.
const (
	// EligibleFeature is at 1 where the controller keeps the ELR.
	EligibleFeature = "eligible.leader.replicas.version"
	// eligibleFrom is the metadata.version from which on that may be, 4.0-IV1.
	eligibleFrom = 23
	// DurableFeature is registered by a broker that has on disk what it acknowledges. A crash does
	// not cost it its eligibility. It is never finalized.
	DurableFeature = "odradek.durable.acknowledgements"
)

// ClusterFeatures are Features, and those that only the nodes of a cluster have.
func ClusterFeatures() []record.Feature {
	return append([]record.Feature{{Name: EligibleFeature, Min: 0, Max: 1}}, Features()...)
}

// BootstrapCluster enables the ELR, after Bootstrap, in a new cluster and in one that grows from a
// standalone node. Once a broker has registered the feature, an operator may have turned it off.
func BootstrapCluster(img *image.Image) []record.Record {
	level, known := img.Feature(MetadataVersionFeature)
	if _, on := img.Feature(EligibleFeature); on || known && level < ownMetadataFrom {
		return nil
	}
	for range img.Controllers() {
		return nil // it has been a cluster before, possibly of Apache Kafka
	}
	for b := range img.Brokers() {
		if (View{Image: img}).hasFeature(b.ID, EligibleFeature) {
			return nil
		}
	}
	return []record.Record{&record.FeatureLevelRecord{Name: EligibleFeature, Level: 1}}
}

// eligible is the ELR after the change, of which who is in sync is decided.
func (c *partitionChange) eligible(unclean bool) []kafka.BrokerID {
	next := []kafka.BrokerID{}
	if unclean || len(c.isr) > 0 && !c.lacksReplicas() {
		return next
	}
	for _, id := range slices.Concat(c.old.ELR, c.old.ISR) {
		// Where Apache Kafka has left nobody in sync, its word about the others holds.
		if c.mayBeEligible(id) && !slices.Contains(c.isr, id) &&
			(len(c.isr) == 0 || c.view.hasFeature(id, DurableFeature) ||
				c.view.hasFeature(id, RecoveryFeature)) {
			next = append(next, id)
		}
	}
	return next
}

// lacksReplicas reports whether an ELR is kept, and fewer are to be in sync than the topic wants.
func (c *partitionChange) lacksReplicas() bool {
	level, _ := c.view.Image.Feature(EligibleFeature)
	if level == 0 || len(c.isr) == len(c.replicas) {
		return false
	}
	return len(c.isr) < c.minISR() && c.view.Layers().Clustered()
}

// minISR is the topic's min.insync.replicas.
func (c *partitionChange) minISR() int {
	layers := c.view.Layers()
	own := c.view.Image.Config(image.TopicResource(c.view.Image.TopicByID(c.topic).Name))
	wanted, _ := strconv.Atoi(layers.TopicValue(own, config.MinInsyncReplicas)) // it is canonical
	return wanted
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

// electEligible makes the first eligible replica that can lead the only one in sync, and reports
// whether there is one.
func (c *partitionChange) electEligible() bool {
	at := slices.IndexFunc(c.replicas, func(id kafka.BrokerID) bool {
		return slices.Contains(c.old.ELR, id) && c.mayBeEligible(id) && c.mayLead(id)
	})
	if at >= 0 {
		c.isr = []kafka.BrokerID{c.replicas[at]}
	}
	return at >= 0
}

// disqualify takes in that a replica has lost records: it is not eligible. If it is the last one in
// sync, an eligible one takes its place; disqualify reports false if there is none.
func (c *partitionChange) disqualify(id kafka.BrokerID) bool {
	c.disqualified = id
	if NeedsRecovery(c.old) {
		return !slices.Contains(c.old.LastKnownELR, id)
	}
	if rest := without(c.isr, id); len(rest) > 0 || len(c.isr) == 0 {
		c.isr = rest
		return true
	}
	if len(c.old.ELR) > 0 {
		c.isr = c.old.ELR[:1]
	}
	return len(c.old.ELR) > 0
}

// MayDisqualify reports whether a partition counts on a broker that does not lead it, and could do
// without: the broker is eligible, or the last one in sync beside one that is.
func MayDisqualify(p *image.Partition, id kafka.BrokerID) bool {
	return p.Leader != id && len(p.ELR) > 0 &&
		(slices.Contains(p.ELR, id) || slices.Equal(p.ISR, []kafka.BrokerID{id}))
}

// SettleEligible returns the records by which replicas are eligible no more that need not be: after
// a change of min.insync.replicas or of the feature, or when a broker is unregistered. Their
// leaders would go on waiting for them.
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
