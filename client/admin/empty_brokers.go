package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/kafka"
	"odradek/core/protocol/healing/healingconfig"
)

// emptyBrokerWarnings returns the running brokers without replicas that a balance would fill. There
// are none while a broker with replicas is down, because a balance would also empty that one.
func (h *Health) emptyBrokerWarnings() (all []Problem) {
	for _, b := range h.Brokers {
		if !b.Up() && b.Replicas > 0 {
			return nil
		}
	}
	for _, id := range h.BrokerIDs() {
		if h.Brokers[id].IsEmpty && h.isOpen(id) && h.hasReplicaFor(id) {
			p := brokerProblem(BrokerEmpty, id, "has no replicas, while other brokers have several")
			p.Remedy = "unless you are removing it, give it its share with " +
				"`odradek cluster balance --execute`"
			all = append(all, p)
		}
	}
	return all
}

// isOpen reports whether a broker is up, and is not excluded, drained or cordoned.
func (h *Health) isOpen(id int32) bool {
	if s := h.Healing; s != nil {
		if slices.Contains(slices.Concat(s.ExcludedBrokers, s.DrainedBrokers), kafka.BrokerID(id)) {
			return false
		}
	}
	b := h.Brokers[id]
	receives := func(d LogDir) bool { return !d.Cordoned && !d.Failed && !d.Full() }
	return b.Up() && (len(b.Dirs) == 0 || slices.ContainsFunc(b.Dirs, receives))
}

// hasReplicaFor reports whether another broker has two replicas that may move to an empty one. To
// move its only one would just empty that broker.
func (h *Health) hasReplicaFor(empty int32) bool {
	movable := map[int32]int{}
	for name, topic := range h.Metadata.Topics {
		if h.Healing != nil && healingconfig.ExcludesTopic(h.Healing.ExcludedTopics, name) {
			continue
		}
		for _, p := range topic.Partitions {
			for _, from := range p.Replicas {
				if h.keepsRacks(p, from, empty) {
					movable[from]++
				}
				if movable[from] >= 2 && h.isOpen(from) {
					return true
				}
			}
		}
	}
	return false
}

// keepsRacks reports whether a replica would stay in its rack, or enter one that has none.
func (h *Health) keepsRacks(p kadm.PartitionDetail, from, to int32) bool {
	rack := h.Brokers[to].Rack()
	isInRack := func(id int32) bool { return h.Brokers[id].Rack() == rack }
	return rack == "" || isInRack(from) || !slices.ContainsFunc(p.Replicas, isInRack)
}
