package admin

import (
	"fmt"
	"maps"
	"slices"

	"odradek/core/base/units"
)

// RackExposure lists the partitions that the failure of one rack would take offline, because their
// whole ISR is in it.
type RackExposure struct {
	Partitions []string
	// unreplicated counts those with one replica, and misplaced those with several, all in the rack.
	unreplicated, misplaced int
}

// Rack returns the broker's rack, which is empty if it has none or is not registered.
func (b *BrokerHealth) Rack() string {
	if b == nil || b.Endpoint == nil || b.Endpoint.Rack == nil {
		return ""
	}
	return *b.Endpoint.Rack
}

// RackExposures returns the exposure of every rack, or nil unless there are several racks.
func (h *Health) RackExposures() map[string]*RackExposure {
	racks := map[string]*RackExposure{}
	for _, b := range h.Brokers {
		if b.Rack() != "" {
			racks[b.Rack()] = &RackExposure{Partitions: []string{}}
		}
	}
	if len(racks) < 2 {
		return nil
	}
	for _, topic := range h.Metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			rack := h.Brokers[p.Leader].Rack()
			isElsewhere := func(id int32) bool { return h.Brokers[id].Rack() != rack }
			if rack == "" || slices.ContainsFunc(p.ISR, isElsewhere) {
				continue
			}
			e := racks[rack]
			e.Partitions = append(e.Partitions, partitionKey{p.Topic, p.Partition}.String())
			if len(h.additions.Original(p)) == 1 {
				e.unreplicated++
			} else if !slices.ContainsFunc(p.Replicas, isElsewhere) {
				e.misplaced++
			}
		}
	}
	return racks
}

func (h *Health) rackWarnings() (all []Problem) {
	racks := h.RackExposures()
	for _, rack := range slices.Sorted(maps.Keys(racks)) {
		if e := racks[rack]; len(e.Partitions) > 0 {
			all = append(all, Problem{Kind: RackExposed, Node: -1, Remedy: e.remedy(),
				Summary: fmt.Sprintf("the failure of rack %s would take %s offline: %s", rack,
					units.Plural(int64(len(e.Partitions)), "partition"), Abbreviate(e.Partitions))})
		}
	}
	return all
}

func (e *RackExposure) remedy() string {
	switch {
	case e.misplaced > 0:
		return "spread their replicas over the racks with `odradek cluster balance --execute`"
	case e.unreplicated > 0:
		return "raise the replication factor with `odradek cluster balance --replicas 2 --execute`"
	}
	return "their replicas in other racks are not in sync; start those brokers, or let them catch up"
}
