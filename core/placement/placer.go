package placement

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Standing is how suitable a broker is for new partitions.
type Standing int8

// The standings, best first.
const (
	// Ready brokers are active and healthy.
	Ready Standing = iota
	// NearlyFull brokers are used if racks or the replication factor require it.
	NearlyFull
	// Fenced brokers are too, but do not lead. Most are restarting, so leaving out their rack would
	// only cause a repair.
	Fenced
	// Excluded brokers, and those that follow, are used only if the others are too few.
	Excluded
	// Impaired brokers are active, but have no healthy log directory.
	Impaired
	// Unavailable brokers are fenced, and also lost, excluded or impaired.
	Unavailable
)

// CanLead reports whether a broker of this standing is active.
func (s Standing) CanLead() bool { return s != Fenced && s != Unavailable }

// Candidate is a broker that may receive new partitions.
type Candidate struct {
	ID kafka.BrokerID
	// Rack is empty if the broker has none. Such a broker shares a rack with no other.
	Rack     string
	Standing Standing
	Replicas int
	// Bytes is 0 if it is unknown.
	Bytes int64
}

// Placer assigns new partitions by the goals of Plan. It needs only the brokers' totals, and not
// every partition of the cluster.
type Placer struct {
	hosts []*host
	byID  map[kafka.BrokerID]*host
	// mates counts the other replicas in each rack while one is chosen.
	mates  []int
	random uint64
}

// host is a candidate with its counts.
type host struct {
	Candidate
	index, rack int
	// heavy is set if the broker has more bytes than Plan tolerates.
	heavy   bool
	leaders int
	// heirs counts the second replicas of the partitions that it leads, by index. It may be nil.
	heirs []int
	// topicReplicas and topicLeaders are for the topic that is being placed.
	topicReplicas, topicLeaders int
}

// NewPlacer returns a placer that breaks ties at random, as determined by the seed.
func NewPlacer(candidates []Candidate, seed uint64) *Placer {
	p := &Placer{byID: map[kafka.BrokerID]*host{}, random: seed}
	var racks rackNumbers
	var bytes, reports int64
	for i, c := range candidates {
		h := &host{Candidate: c, index: i, rack: racks.number(c.Rack)}
		p.hosts = append(p.hosts, h)
		p.byID[c.ID] = h
		if c.Standing <= NearlyFull {
			bytes += c.Bytes
			reports++
		}
	}
	for _, h := range p.hosts {
		h.heavy = h.Bytes > percentOf(bytes/max(reports, 1), 100+tolerancePercent)
	}
	p.mates = make([]int, racks.count)
	return p
}

// CountLeader records the preferred leader of an existing partition, and its heir. Without it, the
// leaders of different placers' topics are even only on average.
func (p *Placer) CountLeader(replicas []kafka.BrokerID) {
	if len(replicas) == 0 || p.byID[replicas[leaderSeat]] == nil {
		return
	}
	leader := p.byID[replicas[leaderSeat]]
	leader.leaders++
	if len(replicas) > heirSeat && p.byID[replicas[heirSeat]] != nil {
		p.heirsOf(leader)[p.byID[replicas[heirSeat]].index]++
	}
}

// Place returns the replicas of a topic's new partitions, each with the preferred leader first.
// existing has those of its other partitions. There must be at least replicationFactor candidates,
// of which one can lead.
func (p *Placer) Place(existing [][]kafka.BrokerID,
	partitions, replicationFactor int) [][]kafka.BrokerID {
	assert.That(replicationFactor <= len(p.hosts), "there are enough brokers for the replicas")
	p.startTopic(existing)
	placed := make([][]*host, partitions)
	// All leaders come first, and then all heirs, which gives them the widest choice.
	for seat := range replicationFactor {
		for i, replicas := range placed {
			p.count(replicas, -1)
			placed[i] = append(replicas, p.choose(replicas, seat))
			p.count(placed[i], 1)
		}
	}
	// A leader is exchanged only if no later replica can be.
	for seat := replicationFactor - 1; seat >= 0; seat-- {
		if p.revise(placed, seat, p.exchange) {
			seat = replicationFactor
		}
	}
	for seat := range min(heirSeat+1, replicationFactor) {
		p.revise(placed, seat, p.promote)
	}
	assignments := make([][]kafka.BrokerID, partitions)
	for i, replicas := range placed {
		assignments[i] = make([]kafka.BrokerID, len(replicas))
		for seat, h := range replicas {
			assignments[i][seat] = h.ID
		}
	}
	return assignments
}

func (p *Placer) startTopic(existing [][]kafka.BrokerID) {
	for _, h := range p.hosts {
		h.topicReplicas, h.topicLeaders = 0, 0
	}
	for _, replicas := range existing {
		for seat, id := range replicas {
			if h := p.byID[id]; h != nil {
				h.topicReplicas++
				h.topicLeaders += oneIf(seat == leaderSeat)
			}
		}
	}
}

// count adds a new partition to the totals if sign is 1, and subtracts it if sign is -1.
func (p *Placer) count(replicas []*host, sign int) {
	for seat, h := range replicas {
		h.Replicas += sign
		h.topicReplicas += sign
		switch seat {
		case leaderSeat:
			h.leaders += sign
			h.topicLeaders += sign
		case heirSeat:
			p.heirsOf(replicas[leaderSeat])[h.index] += sign
		}
	}
}

func (p *Placer) heirsOf(leader *host) []int {
	if leader.heirs == nil {
		leader.heirs = make([]int, len(p.hosts))
	}
	return leader.heirs
}

// revise applies a change to one seat of every partition until none changes. It reports whether any
// did. The totals exclude the partition during the change.
func (p *Placer) revise(placed [][]*host, seat int, change func([]*host, int)) bool {
	changed := false
	for i, unchanged := 0, 0; unchanged < len(placed); i++ {
		replicas := placed[i%len(placed)]
		before := replicas[seat]
		p.count(replicas, -1)
		change(replicas, seat)
		p.count(replicas, 1)
		if replicas[seat] != before {
			changed = true
			unchanged = 0
		}
		unchanged++
	}
	return changed
}

// choose returns the best broker for a partition's next seat. It ignores the load, which would put
// the same brokers together again and again.
func (p *Placer) choose(replicas []*host, seat int) *host {
	p.countMates(replicas, seat)
	return p.best(replicas, seat, func(h *host) (rank, rank) {
		if seat == leaderSeat {
			return p.suitability(h).then(h.topicLeaders), rank(h.topicReplicas).then(h.leaders)
		}
		return p.suitability(h).then(h.topicReplicas), p.duty(replicas, seat, h)
	})
}

// exchange gives a seat to another broker if that improves the topic's spread or the load. The
// replica count comes before the bytes, because only the count reflects recently created topics.
func (p *Placer) exchange(replicas []*host, seat int) {
	p.countMates(replicas, seat)
	current := replicas[seat]
	replicas[seat] = p.best(replicas, seat, func(h *host) (rank, rank) {
		first := p.suitability(h).then(h.topicReplicas).then(h.Replicas).thenIf(h.heavy)
		return first.thenIf(h != current), p.duty(replicas, seat, h)
	})
}

// promote gives a seat to a later replica that has it less often.
func (p *Placer) promote(replicas []*host, seat int) {
	for at := seat + 1; at < len(replicas); at++ {
		current, h := replicas[seat], replicas[at]
		if h.Standing > NearlyFull {
			continue
		}
		if current.Standing > Fenced || p.duty(replicas, seat, h) < p.duty(replicas, seat, current) {
			replicas[seat], replicas[at] = h, current
		}
	}
}

// best returns the broker with the lowest ranks among those that can take a seat.
func (p *Placer) best(replicas []*host, seat int, ranks func(*host) (first, second rank)) *host {
	var best *host
	var bestFirst, bestSecond rank
	var bestLot uint64
	for _, h := range p.hosts {
		first, second := ranks(h)
		if best != nil && (first > bestFirst || (first == bestFirst && second > bestSecond)) {
			continue
		}
		at := slices.Index(replicas, h)
		if (at >= 0 && at != seat) || (seat == leaderSeat && !h.Standing.CanLead()) {
			continue
		}
		p.random++
		lot := scramble(p.random)
		if best == nil || first != bestFirst || second != bestSecond || lot < bestLot {
			best, bestLot = h, lot
			bestFirst, bestSecond = first, second
		}
	}
	assert.That(best != nil, "a broker can take the seat")
	return best
}

func (p *Placer) countMates(replicas []*host, seat int) {
	clear(p.mates)
	for at, h := range replicas {
		p.mates[h.rack] += oneIf(at != seat)
	}
}

// suitability ranks a broker by racks and standing, in 20 bits.
func (p *Placer) suitability(h *host) rank {
	return rank(oneIf(h.Standing >= Excluded)<<19 | p.mates[h.rack]<<3 | int(h.Standing))
}

// duty ranks a broker by how often it leads, or for later seats, inherits from the leader.
func (p *Placer) duty(replicas []*host, seat int, h *host) rank {
	if seat == leaderSeat {
		return rank(h.topicLeaders).then(h.leaders)
	}
	return rank(p.heirsOf(replicas[leaderSeat])[h.index])
}
