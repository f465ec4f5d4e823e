package assign

// Uniform gives all members about the same number of partitions and moves as few as possible.
// Balance takes priority over stickiness.
//
// With identical subscriptions, counts differ by at most one and no partition moves unnecessarily.
// With different subscriptions, each topic's partitions go to the subscribers that have the fewest
// partitions overall, until no single move improves the balance.
//
// Source: KIP-848; Kafka, UniformAssignor. Ties are broken by ID, where Kafka uses hash map order.
func Uniform(spec Spec) []Set {
	spec.check()
	o := currentOwners(&spec)
	switch {
	case len(spec.Members) == 0:
	case spec.homogeneous():
		o.balanceHomogeneous()
	default:
		o.balanceHeterogeneous()
	}
	return o.sets()
}

// balanceHomogeneous balances members that all subscribe to all topics.
//
// With n partitions and m members, each member's quota is n/m partitions, and n%m members get one
// extra. Members that already have more than n/m get the extras first. This minimises movement,
// because members lose only partitions above their quota.
func (o *owners) balanceHomogeneous() {
	total := 0
	for _, t := range o.spec.Topics {
		total += t.Partitions
	}
	members := len(o.spec.Members)
	quota, extra := total/members, total%members
	quotas := make([]int, members)
	for m, held := range o.counts {
		quotas[m] = quota
		if held > quota && extra > 0 {
			quotas[m]++
			extra--
		}
	}
	for m := 0; extra > 0; m++ {
		if quotas[m] == quota {
			quotas[m]++
			extra--
		}
	}
	o.unassignExcess(quotas)
	o.fill(quotas)
}

// unassignExcess unassigns each member's partitions above its quota, last topic first.
func (o *owners) unassignExcess(quotas []int) {
	for t := len(o.of) - 1; t >= 0; t-- {
		for p := len(o.of[t]) - 1; p >= 0; p-- {
			if m := o.of[t][p]; m != unassigned && o.counts[m] > quotas[m] {
				o.unassign(t, p)
			}
		}
	}
}

// fill gives unassigned partitions to members below their quotas, in order. The quotas sum to the
// total partition count.
func (o *owners) fill(quotas []int) {
	m := 0
	for t := range o.of {
		for p, owner := range o.of[t] {
			if owner != unassigned {
				continue
			}
			for o.counts[m] >= quotas[m] {
				m++
			}
			o.assign(t, p, m)
		}
	}
}
