package placement

// Plan returns the moves that meet the goals of o.Scope, and the obstacles to those that it cannot
// meet. It does not modify c. The sizes of all replicas must add up to less than 4 EiB.
//
// The moves can run in any order and concurrently, because none relies on capacity that another
// frees. A second plan is empty, unless it can use that capacity.
func Plan(c Cluster, o Options) Result {
	p := newPlanner(c, o)
	p.settle()
	if p.trim() {
		p.settle()
	}
	p.orderReplicas()
	return p.result()
}

// settle pursues the goals that copy data, until none can improve. A step for one goal can enable a
// step for a higher one, but never harms it, so the loop ends.
func (p *planner) settle() {
	p.repeat(func() {
		p.repeat(p.repair)
		if len(p.open) < 2 || (p.Scope < Balance && p.steps == 0) {
			return
		}
		// Below Balance, these only choose better brokers for the replicas that move anyway.
		p.band = p.newBand()
		p.spreadTopics()
		p.balanceBytes()
		p.balanceCounts()
	})
}

func (p *planner) repair() {
	p.restoreReplication()
	if p.Scope >= Repair {
		p.repairRacks()
	}
	if p.Scope >= Relieve {
		p.relieveDisks()
	}
}

// repeat calls pass until it changes nothing.
func (p *planner) repeat(pass func()) {
	for {
		before := p.steps
		pass()
		if p.steps == before {
			return
		}
	}
}
