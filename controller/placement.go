package controller

import (
	"slices"
	"strings"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// placer assigns replicas to brokers. It spreads a partition's replicas over as many racks as
// possible, and assigns leaders round-robin over racks and over each rack's brokers. It starts at a
// random position, so that single-partition topics do not all land on the first broker. Source:
// Kafka, StripedReplicaPlacer.
type placer struct {
	racks []*rack
	// next is the rack that gets the next partition's leader.
	next   int
	active int
	total  int
}

// rack holds the brokers of one rack. Brokers without a rack share the one named "".
type rack struct {
	name   string
	active []kafka.BrokerID
	fenced []kafka.BrokerID
	// nextActive and nextFenced are round-robin positions.
	nextActive int
	nextFenced int
}

// newPlacer returns a placer for the current brokers. It treats a broker without a healthy log
// directory as fenced.
func newPlacer(v View) *placer {
	p, random, placeable := &placer{}, v.Random, v.placeable()
	for broker := range v.Image.Brokers() {
		if v.isCordoned(broker) {
			continue
		}
		r := p.rackOf(broker)
		p.total++
		if placeable(broker) {
			r.active = append(r.active, broker.ID)
			p.active++
		} else {
			r.fenced = append(r.fenced, broker.ID)
		}
	}
	if p.total == 0 {
		return p
	}
	slices.SortFunc(p.racks, func(a, b *rack) int { return strings.Compare(a.name, b.name) })
	p.next = randomBelow(random, len(p.racks))
	for _, r := range p.racks {
		r.nextActive = randomBelow(random, max(len(r.active), 1))
		r.nextFenced = randomBelow(random, max(len(r.fenced), 1))
	}
	return p
}

func (p *placer) rackOf(broker *image.Broker) *rack {
	name := ""
	if broker.Rack != nil {
		name = *broker.Rack
	}
	for _, r := range p.racks {
		if r.name == name {
			return r
		}
	}
	r := &rack{name: name}
	p.racks = append(p.racks, r)
	return r
}

// check returns an error if partitions with this replication factor cannot be placed.
func (p *placer) check(replicationFactor int) *fault {
	switch {
	case p.active == 0:
		return faultf(kafka.ErrInvalidReplicationFactor, "All brokers are currently fenced, or have all"+
			" their log directories cordoned.")
	case replicationFactor > p.total:
		return faultf(kafka.ErrInvalidReplicationFactor, "The target replication factor of %d"+
			" cannot be reached because only %d broker(s) are registered or some brokers have all"+
			" their log directories cordoned.", replicationFactor, p.total)
	}
	return nil
}

// place chooses the replicas of the next partition, leader first. check must have succeeded.
func (p *placer) place(replicationFactor int) []kafka.BrokerID {
	assert.That(p.active > 0, "at least one broker is active")
	assert.That(replicationFactor <= p.total, "there are enough brokers for the replicas")
	replicas := make([]kafka.BrokerID, 0, replicationFactor)
	first := p.next
	for len(p.racks[first].active) == 0 {
		first = (first + 1) % len(p.racks)
	}
	replicas = append(replicas, p.racks[first].nextLeader())
	p.next = (p.next + 1) % len(p.racks)
	for at := first; len(replicas) < replicationFactor; {
		at = (at + 1) % len(p.racks)
		if id, ok := p.racks[at].nextFollower(replicas); ok {
			replicas = append(replicas, id)
		}
	}
	return replicas
}

// nextLeader returns the rack's next leader.
func (r *rack) nextLeader() kafka.BrokerID {
	id := r.active[r.nextActive]
	r.nextActive = (r.nextActive + 1) % len(r.active)
	return id
}

// nextFollower returns a broker of the rack that is not in replicas, preferring an active one.
func (r *rack) nextFollower(replicas []kafka.BrokerID) (kafka.BrokerID, bool) {
	for i := range r.active {
		id := r.active[(r.nextActive+i)%len(r.active)]
		if !slices.Contains(replicas, id) {
			return id, true
		}
	}
	for i := range r.fenced {
		id := r.fenced[(r.nextFenced+i)%len(r.fenced)]
		if !slices.Contains(replicas, id) {
			r.nextFenced = (r.nextFenced + 1) % len(r.fenced)
			return id, true
		}
	}
	return 0, false
}

// randomBelow returns a random number in [0, n). The slight bias does not matter here.
func randomBelow(random Random, n int) int { return int(random.Uint64() % uint64(n)) }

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
