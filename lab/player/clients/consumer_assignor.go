package clients

import (
	"cmp"
	"maps"
	"slices"

	"odradek/lab/player/clients/ledger"
)

// The assignors of the classic protocol, besides range.
const (
	roundRobin        = "roundrobin"
	cooperativeSticky = "cooperative-sticky"
)

// peer is a member as the group's leader sees it.
type peer struct {
	id              string
	topics          []string
	generation      int32
	owned, assigned []ledger.Partition
}

// distribute assigns the partitions of the subscribed topics.
func distribute(assignor string, counts map[string]int32, peers []*peer) {
	slices.SortFunc(peers, func(a, b *peer) int { return cmp.Compare(a.id, b.id) })
	var all []ledger.Partition
	for _, topic := range slices.Sorted(maps.Keys(counts)) {
		if len(subscribers(peers, topic)) == 0 {
			continue
		}
		for index := range counts[topic] {
			all = append(all, ledger.Partition{Topic: topic, Index: index})
		}
	}
	switch assignor {
	case roundRobin:
		assignRoundRobin(all, peers)
	case cooperativeSticky:
		assignSticky(all, peers)
	default:
		assignRanges(all, counts, peers)
	}
}

// assignRanges gives each subscriber consecutive partitions. The first ones get the remainder.
func assignRanges(all []ledger.Partition, counts map[string]int32, peers []*peer) {
	for len(all) > 0 {
		count := int(counts[all[0].Topic])
		candidates := subscribers(peers, all[0].Topic)
		for i, p := range candidates {
			share := count / len(candidates)
			if i < count%len(candidates) {
				share++
			}
			p.assigned = append(p.assigned, all[:share]...)
			all = all[share:]
		}
	}
}

func assignRoundRobin(all []ledger.Partition, peers []*peer) {
	for turn := 0; len(all) > 0; turn++ {
		if p := peers[turn%len(peers)]; slices.Contains(p.topics, all[0].Topic) {
			p.assigned = append(p.assigned, all[0])
			all = all[1:]
		}
	}
}

// assignSticky moves only as many partitions as balance requires. One that changes its owner stays
// unassigned in this round, so that the old owner revokes it first.
func assignSticky(all []ledger.Partition, peers []*peer) {
	owners := map[ledger.Partition]*peer{}
	for _, p := range peers {
		for _, partition := range p.owned {
			if other := owners[partition]; other == nil || other.generation < p.generation {
				owners[partition] = p
			}
		}
	}
	for _, partition := range all {
		if p := owners[partition]; p != nil {
			p.assigned = append(p.assigned, partition)
		}
	}
	for _, partition := range all {
		if owners[partition] == nil {
			p := slices.MinFunc(subscribers(peers, partition.Topic), byLoad)
			p.assigned = append(p.assigned, partition)
		}
	}
	for moved := true; moved; {
		moved = moveOne(peers)
	}
	for _, p := range peers {
		p.assigned = slices.DeleteFunc(p.assigned, func(partition ledger.Partition) bool {
			return owners[partition] != nil && owners[partition] != p
		})
	}
}

// moveOne moves a partition to a subscriber that has at least two fewer, if there is one.
func moveOne(peers []*peer) bool {
	for _, from := range slices.Backward(slices.SortedStableFunc(slices.Values(peers), byLoad)) {
		for i, partition := range slices.Backward(from.assigned) {
			to := slices.MinFunc(subscribers(peers, partition.Topic), byLoad)
			if byLoad(from, to) >= 2 {
				from.assigned = slices.Delete(from.assigned, i, i+1)
				to.assigned = append(to.assigned, partition)
				return true
			}
		}
	}
	return false
}

func byLoad(a, b *peer) int { return len(a.assigned) - len(b.assigned) }

func subscribers(peers []*peer, topic string) []*peer {
	return slices.DeleteFunc(slices.Clone(peers), func(p *peer) bool {
		return !slices.Contains(p.topics, topic)
	})
}
