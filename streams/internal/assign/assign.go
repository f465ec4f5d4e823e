package assign

import (
	"cmp"
	"slices"
)

// LagMax is the number of changelog offsets by which a replica may lag and still take over its
// task. Restoring that many takes less time than another rebalance.
const LagMax = 10_000

// Task is a unit of work. Tasks are identified by their index in the list passed to Assign.
type Task struct {
	Subtopology int
	Stateful    bool
	LagMax      int64 // 0 selects the constant LagMax
}

// Member describes a member's process and local state, as reported in its subscription.
type Member struct {
	// Process identifies the member's process. Members of one process fail together, so they hold no
	// standbys for each other.
	Process  string    `json:"process"`
	Replicas []Replica `json:"replicas,omitempty"`

	// barred marks, by task, the tasks that the member may keep if it runs them, but may not receive.
	// It is nil if there are none.
	barred []bool
}

func (m *Member) eligible(task int) bool { return m.barred == nil || !m.barred[task] }

// Replica is a task that a member runs or has state for.
type Replica struct {
	Task     int   `json:"task"`
	Position int64 `json:"position,omitempty"` // the sum of its stores' changelog offsets
	Active   bool  `json:"active,omitempty"`
	// CaughtUp means that the replica follows its changelogs within LagMax. Positions alone cannot
	// show this under load, because members report them at different times.
	CaughtUp bool `json:"caughtUp,omitempty"`
}

// Share is one member's tasks, in ascending order. The three lists are disjoint.
type Share struct {
	Active  []int `json:"active,omitempty"`
	Standby []int `json:"standby,omitempty"`
	Warmup  []int `json:"warmup,omitempty"` // standbys that become active once they have caught up
}

// Assign returns each member's share, with up to standbys standby replicas per stateful task. There
// must be at least one member. A task that no member may run is in no share.
func Assign(tasks []Task, members []Member, standbys int) []Share {
	p := newPlan(tasks, members)
	p.place()
	holders := slices.Clone(p.owner)
	for subtopology, counts := range p.counts {
		for p.moveOne(counts, func(t, _ int) bool { return tasks[t].Subtopology == subtopology }) {
		}
	}
	for p.moveOne(p.total, p.keepsSubtopologyBalanced) {
	}
	shares := make([]Share, len(members))
	copies := make([][]int, len(tasks))
	for t, m := range p.owner {
		if m == none {
			continue
		}
		if m != holders[t] && !p.ready(t, m) {
			shares[m].Warmup = append(shares[m].Warmup, t)
			copies[t] = append(copies[t], m)
			m = holders[t]
		}
		shares[m].Active = append(shares[m].Active, t)
		copies[t] = append(copies[t], m)
	}
	p.addStandbys(shares, copies, standbys)
	return shares
}

// none is the index of a member, task or subtopology that does not exist.
const none = -1

// plan is an assignment of active tasks under construction.
type plan struct {
	tasks    []Task
	members  []Member
	replicas [][]Replica // indexed by task, then by member
	furthest []int64     // by task: the highest position reported
	owner    []int       // by task: the index of the member that runs it, or none
	counts   [][]int     // number of active tasks, by subtopology and member
	total    []int       // number of active tasks, by member
}

func newPlan(tasks []Task, members []Member) *plan {
	p := &plan{tasks: tasks, members: members, furthest: make([]int64, len(tasks)),
		owner: make([]int, len(tasks)), total: make([]int, len(members))}
	for _, task := range tasks {
		p.replicas = append(p.replicas, make([]Replica, len(members)))
		for len(p.counts) <= task.Subtopology {
			p.counts = append(p.counts, make([]int, len(members)))
		}
	}
	for m, member := range members {
		for _, r := range member.Replicas {
			if r.Task >= 0 && r.Task < len(tasks) {
				p.replicas[r.Task][m] = r
				p.furthest[r.Task] = max(p.furthest[r.Task], r.Position)
			}
		}
	}
	return p
}

// ready reports whether member m could run task t about as soon as any other member.
func (p *plan) ready(t, m int) bool {
	r := p.replicas[t][m]
	return !p.tasks[t].Stateful || r.CaughtUp ||
		p.furthest[t]-r.Position <= cmp.Or(p.tasks[t].LagMax, LagMax)
}

// mayRun reports whether member m may be the owner of task t.
func (p *plan) mayRun(t, m int) bool { return p.members[m].eligible(t) || p.replicas[t][m].Active }

// cost ranks member m as the owner of task t. Lower is better.
func (p *plan) cost(t, m int) int {
	r, ready := p.replicas[t][m], p.ready(t, m)
	switch {
	case ready && r.Active:
		return 0
	case r.CaughtUp:
		return 1
	case ready && r.Position > 0:
		return 2
	case ready:
		return 3
	case r.Position > 0:
		return 4
	}
	return 5
}

// place gives each task to a member of the lowest cost, regardless of balance. Tasks that have an
// owner come first, so that the others fill the gaps.
func (p *plan) place() {
	for _, owned := range []bool{true, false} {
		for t, task := range p.tasks {
			if slices.ContainsFunc(p.replicas[t], func(r Replica) bool { return r.Active }) != owned {
				continue
			}
			best := choice{member: none}
			for m := range p.members {
				if p.mayRun(t, m) {
					best.offer(t, m, rank{p.cost(t, m), p.counts[task.Subtopology][m], p.total[m]})
				}
			}
			if p.owner[t] = best.member; best.found {
				p.count(t, 1)
			}
		}
	}
}

// moveOne makes the cheapest of the allowed moves that bridge the largest difference in load. It
// returns false if no allowed move improves the balance.
func (p *plan) moveOne(load []int, allowed func(t, to int) bool) bool {
	lowest, gapMin := slices.Min(load), 2
	var best choice
	for t, from := range p.owner {
		if from == none || load[from]-lowest < gapMin {
			continue
		}
		for to := range p.members {
			if gap := load[from] - load[to]; gap >= gapMin && allowed(t, to) && p.mayRun(t, to) {
				gapMin = gap
				best.offer(t, to,
					rank{-gap, p.cost(t, to), -p.cost(t, from), p.total[to] - p.total[from]})
			}
		}
	}
	if best.found {
		p.count(best.task, -1)
		p.owner[best.task] = best.member
		p.count(best.task, 1)
	}
	return best.found
}

func (p *plan) keepsSubtopologyBalanced(t, to int) bool {
	counts := p.counts[p.tasks[t].Subtopology]
	return counts[p.owner[t]] > counts[to]
}

func (p *plan) count(t, delta int) {
	p.counts[p.tasks[t].Subtopology][p.owner[t]] += delta
	p.total[p.owner[t]] += delta
}

// addStandbys places each standby in a process that has no replica of the task yet. It prefers
// members that already have the task's state, unless they already hold their fair share of the
// standbys. copies lists, by task, the members that hold a replica.
func (p *plan) addStandbys(shares []Share, copies [][]int, standbys int) {
	standbys = min(standbys, len(p.members)-1)
	var stateful []int
	for t, task := range p.tasks {
		if task.Stateful {
			stateful = append(stateful, t)
		}
	}
	quota := (len(stateful)*standbys + len(p.members) - 1) / len(p.members)
	for _, t := range stateful {
		for range standbys {
			var best choice
			for m, member := range p.members {
				together := func(other int) bool { return p.members[other].Process == member.Process }
				if member.eligible(t) && !slices.ContainsFunc(copies[t], together) {
					held := len(shares[m].Standby)
					best.offer(t, m, rank{max(held+1-quota, 0), p.cost(t, m), held})
				}
			}
			if best.found {
				shares[best.member].Standby = append(shares[best.member].Standby, t)
				copies[t] = append(copies[t], best.member)
			}
		}
	}
}

// rank is compared lexicographically.
type rank [4]int

// choice keeps the best candidate offered so far: the one with the lowest rank, or the first in a
// tie.
type choice struct {
	task, member int
	rank         rank
	found        bool
}

func (c *choice) offer(task, member int, r rank) {
	if !c.found || slices.Compare(r[:], c.rank[:]) < 0 {
		*c = choice{task, member, r, true}
	}
}
