package controller

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
)

// scannedPartitionsMax is the cluster size up to which a request counts the existing leaders. In a
// larger cluster, the scan would cost too much, and random choices are even enough.
const scannedPartitionsMax = 2000

// placer assigns the new partitions of one request to brokers. core/placement has the rules.
type placer struct {
	view       View
	candidates []placement.Candidate
	// rules is nil until the request places a partition.
	rules *placement.Placer
}

// newPlacer returns a placer for the brokers that are not cordoned.
func newPlacer(v View) *placer {
	p := &placer{view: v}
	excluded := append(v.excludedBrokers(), v.lostBrokers()...)
	for broker := range v.Image.Brokers() {
		if !v.isCordoned(broker) {
			p.candidates = append(p.candidates, v.candidate(broker, slices.Contains(excluded, broker.ID)))
		}
	}
	return p
}

func (v View) candidate(broker *image.Broker, excluded bool) placement.Candidate {
	c := placement.Candidate{ID: broker.ID, Replicas: v.Image.ReplicaCount(broker.ID)}
	if broker.Rack != nil {
		c.Rack = *broker.Rack
	}
	nearlyFull := false
	if v.Sizes != nil {
		c.Bytes, nearlyFull = v.Sizes.Of(broker.ID)
	}
	impaired := v.Sessions.brokerState(broker.ID) != 0
	switch {
	case !broker.Active() && (excluded || impaired):
		c.Standing = placement.Unavailable
	case !broker.Active():
		c.Standing = placement.Fenced
	case impaired:
		c.Standing = placement.Impaired
	case excluded:
		c.Standing = placement.Excluded
	case nearlyFull:
		c.Standing = placement.NearlyFull
	}
	return c
}

// check returns an error if partitions with this replication factor cannot be placed.
func (p *placer) check(replicationFactor int) *fault {
	canLead := func(c placement.Candidate) bool { return c.Standing.CanLead() }
	switch {
	case !slices.ContainsFunc(p.candidates, canLead):
		return faultf(kafka.ErrInvalidReplicationFactor, "All brokers are currently fenced, or have all"+
			" their log directories cordoned.")
	case replicationFactor > len(p.candidates):
		return faultf(kafka.ErrInvalidReplicationFactor, "The target replication factor of %d"+
			" cannot be reached because only %d broker(s) are registered or some brokers have all"+
			" their log directories cordoned.", replicationFactor, len(p.candidates))
	}
	return nil
}

// place returns the replicas of the partitions that follow a topic's existing ones, each with the
// leader first. check must have succeeded.
func (p *placer) place(existing []*image.Partition,
	partitions, replicationFactor int) [][]kafka.BrokerID {
	if p.rules == nil {
		p.rules = placement.NewPlacer(p.candidates, p.view.Random.Uint64())
		p.countLeaders()
	}
	assigned := make([][]kafka.BrokerID, len(existing))
	for i, partition := range existing {
		assigned[i] = targetReplicas(partition)
	}
	return p.rules.Place(assigned, partitions, replicationFactor)
}

func (p *placer) countLeaders() {
	if len(p.candidates) == 1 || p.view.Image.PartitionCount() > scannedPartitionsMax {
		return
	}
	for topic := range p.view.Image.Topics() {
		for _, partition := range topic.Partitions() {
			p.rules.CountLeader(partition.Replicas)
		}
	}
}

// checkAssignment validates a manual replica assignment for one partition. replicationFactor is
// that of the other partitions, or 0 if there are none. Source: Kafka, ReplicationControlManager.
func (v View) checkAssignment(replicas []kafka.BrokerID, replicationFactor int) *fault {
	const code = kafka.ErrInvalidReplicaAssignment
	if len(replicas) == 0 {
		return faultf(code, "The manual partition assignment includes an empty replica list.")
	}
	sorted := slices.Sorted(slices.Values(replicas))
	for i, id := range sorted {
		if v.Image.Broker(id) == nil {
			return faultf(code, "The manual partition assignment includes broker %d, but no such"+
				" broker is registered.", id)
		}
		if v.isCordoned(v.Image.Broker(id)) {
			return faultf(code, "The manual partition assignment includes broker %d, but all its log"+
				" directories are cordoned.", id)
		}
		if i > 0 && sorted[i-1] == id {
			return faultf(code, "The manual partition assignment includes the broker %d more than"+
				" once.", id)
		}
	}
	if replicationFactor != 0 && len(replicas) != replicationFactor {
		return faultf(code, "The manual partition assignment includes a partition with %d replica(s),"+
			" but this is not consistent with previous partitions, which have %d replica(s).",
			len(replicas), replicationFactor)
	}
	return nil
}

// initialISR returns the replicas whose brokers are active.
func initialISR(img *image.Image, replicas []kafka.BrokerID) []kafka.BrokerID {
	var isr []kafka.BrokerID
	for _, id := range replicas {
		if broker := img.Broker(id); broker != nil && broker.Active() {
			isr = append(isr, id)
		}
	}
	return isr
}

// newPartition returns the record that creates a partition.
func newPartition(v View, topic kafka.TopicID, partition kafka.Partition,
	replicas, isr []kafka.BrokerID) *record.PartitionRecord {
	assert.That(len(isr) > 0, "a new partition has a non-empty ISR")
	directories := make([]record.UUID, len(replicas))
	for i, id := range replicas {
		directories[i] = defaultDirectory(v.Image.Broker(id))
	}
	return &record.PartitionRecord{
		PartitionID: partition,
		TopicID:     topic,
		Replicas:    replicas,
		ISR:         isr,
		Leader:      v.firstLeader(isr),
		Directories: directories,
	}
}
