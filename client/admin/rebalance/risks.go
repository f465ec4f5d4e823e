package rebalance

import (
	"fmt"
	"slices"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

func (p *planner) riskf(remedy, format string, args ...any) {
	p.plan.Risks = append(p.plan.Risks,
		admin.Problem{Summary: fmt.Sprintf(format, args...), Remedy: remedy, Node: -1})
}

// warnOfStoppedBrokers reports the brokers that balancing empties, although they may be restarting.
func (p *planner) warnOfStoppedBrokers() {
	if p.isDrain() {
		return
	}
	removed := map[int32]int64{}
	for _, m := range p.plan.Moves {
		for _, broker := range admin.Without(m.basis, m.To) {
			removed[broker]++
		}
	}
	for _, broker := range p.Registered.NodeIDs() {
		remainingMs, isTimed := p.remainingDelay(broker)
		if !p.isDown(broker) || removed[broker] == 0 || (isTimed && remainingMs == 0) {
			continue
		}
		delay := ""
		if isTimed {
			delay = ", although the healing delay runs for another " + selfheal.Time(remainingMs)
		}
		p.riskf("if the broker will return, first wait for it with `odradek cluster wait --healthy`",
			"treat stopped broker %d as permanently lost and take %s off it%s", broker,
			units.Plural(removed[broker], "replica"), delay)
	}
}

// remainingDelay returns the time until the healer considers a broker lost.
func (p *planner) remainingDelay(broker int32) (millis int64, isTimed bool) {
	if p.Healing == nil {
		return 0, false
	}
	for _, a := range p.Healing.Absences {
		if a.Broker == kafka.BrokerID(broker) && a.Dir == "" {
			return a.RemainingMs, true
		}
	}
	return 0, false
}

// warnOfFewerRacks reports the moves that give up a rack to keep the replication factor.
func (p *planner) warnOfFewerRacks() {
	var names []string
	for _, m := range p.plan.Moves {
		if p.countRacks(m.To) < min(p.countRacks(m.basis), len(m.To)) {
			names = append(names, m.String())
		}
	}
	if len(names) > 0 {
		p.riskf("add a broker or capacity to the rack that they leave; `odradek cluster balance` then "+
			"spreads them again", "reduce the number of racks for %s", list(names))
	}
}

func (p *planner) countRacks(brokers []int32) int {
	var racks []string
	for _, broker := range brokers {
		if rack := p.input.Brokers[p.index[broker]].Rack; rack != "" && !slices.Contains(racks, rack) {
			racks = append(racks, rack)
		}
	}
	return len(racks)
}
