package streams

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/order"
)

// stickySpec is the input of assignSticky.
type stickySpec struct {
	// Members must not be empty. Their order breaks ties.
	Members []stickyMember
	// Tasks has all tasks, and Stateful those with a changelog.
	Tasks, Stateful topology.TaskSet
	// Standbys is the desired number of standbys per stateful task.
	Standbys int
	// Former lists, for each task, the processes whose departed members owned it. They may still have
	// its state on disk.
	Former map[topology.TaskID][]string
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
}

// stickyMember is a member with its previous target assignment.
type stickyMember struct {
	Process  string
	Previous topology.Assignment
	// Offsets lists the tasks for which the member has reported local state.
	Offsets []kmsg.TaskOffset
}

type assignor struct {
	*stickySpec
	*loads
	// wasActive and wasStandby are the previous owners of each task.
	wasActive, wasStandby map[topology.TaskID][]*loadedMember
	// reported has, for each task, the members that have reported local state.
	reported map[topology.TaskID][]stateReport
}

type stateReport struct {
	member *loadedMember
	offset int64
}

// assignSticky returns the target assignment of each member, in the order of spec.Members.
//
// Every task gets one active owner, and the members' active task counts differ by at most one. A
// stateful task also gets standbys, if there are enough other processes: a process never has two
// copies of a task. Within these rules a task goes where its state already is.
//
// The time is O(n log n) in the number of task copies and members. Source: KIP-1071.
func assignSticky(spec *stickySpec) []topology.Assignment {
	a := assignor{
		stickySpec: spec,
		loads:      newLoads(spec.Members),
		wasActive:  map[topology.TaskID][]*loadedMember{},
		wasStandby: map[topology.TaskID][]*loadedMember{},
		reported:   map[topology.TaskID][]stateReport{},
	}
	for i, m := range spec.Members {
		spec.Pace.Work(len(m.Previous.Active) + len(m.Offsets))
		for _, id := range m.Previous.Active {
			a.wasActive[id] = append(a.wasActive[id], a.members[i])
		}
		for _, id := range m.Previous.Standby {
			a.wasStandby[id] = append(a.wasStandby[id], a.members[i])
		}
		for _, o := range m.Offsets {
			id := topology.TaskOf(o)
			a.reported[id] = append(a.reported[id], stateReport{a.members[i], o.Offset})
		}
	}
	a.assignActive()
	a.assignStandbys(min(spec.Standbys, len(a.processes)-1))
	result := make([]topology.Assignment, len(a.members))
	for i, m := range a.members {
		a.Pace.Work(m.load())
		result[i] = topology.Assignment{Active: topology.NewTaskSet(m.active),
			Standby: topology.NewTaskSet(m.standby)}
	}
	return result
}

func (a *assignor) assignActive() {
	a.setQuota(len(a.Tasks))
	left := interleave(a.Tasks)
	left = slices.DeleteFunc(left, func(id topology.TaskID) bool {
		return a.offer(id, a.wasActive[id])
	})
	left = slices.DeleteFunc(left, func(id topology.TaskID) bool {
		return a.offer(id, a.wasStandby[id])
	})
	left = slices.DeleteFunc(left, a.offerToReporter)
	// Assign the tasks with the fewest former processes first.
	order.SortStable(left, func(x, y topology.TaskID) int {
		return len(a.Former[x]) - len(a.Former[y])
	})
	left = slices.DeleteFunc(left, func(id topology.TaskID) bool {
		return a.offer(id, a.returned(id))
	})

	queue := a.processQueue()
	for _, id := range topology.NewTaskSet(left) {
		a.Pace.Work(1)
		p := queue.Pop()
		// Skip processes that are full. The queue cannot run empty: the quotas add up to the task count,
		// so some member is below its quota.
		for !a.belowQuota(p.leastLoaded()) {
			p = queue.Pop()
		}
		a.give(id, p.leastLoaded())
		queue.Push(p)
	}
}

// assignStandbys gives each stateful task count standbys. It visits the tasks in the reverse of
// assignActive's order, so that a member first gets standbys for the active tasks that it has just
// lost.
func (a *assignor) assignStandbys(count int) {
	a.setQuota(len(a.Tasks) + count*len(a.Stateful))
	for _, id := range slices.Backward(interleave(a.Stateful)) {
		for range count {
			if !a.offer(id, a.wasActive[id]) && !a.offer(id, a.wasStandby[id]) &&
				!a.offerToReporter(id) && !a.offer(id, a.returned(id)) {
				break
			}
		}
	}
	queue := a.processQueue()
	var visited []*process
	for _, id := range slices.Backward(a.Stateful) {
		a.Pace.Work(1)
		for visited = visited[:0]; len(a.copies[id]) <= count; {
			p := queue.Pop()
			visited = append(visited, p)
			if !slices.Contains(a.copies[id], p) {
				a.give(id, p.leastLoaded())
			}
		}
		for _, p := range visited {
			queue.Push(p)
		}
	}
}

// offer gives a copy of a task to the least loaded eligible candidate, if there is one.
func (a *assignor) offer(id topology.TaskID, candidates []*loadedMember) bool {
	a.Pace.Work(1)
	var best *loadedMember
	for _, m := range candidates {
		if a.belowQuota(m) && !slices.Contains(a.copies[id], m.process) &&
			(best == nil || m.process.compareLoad(best.process) < 0) {
			best = m
		}
	}
	if best != nil {
		a.give(id, best)
	}
	return best != nil
}

// offerToReporter gives a copy of a task to the eligible member that has reported the most local
// state for it, if there is one.
func (a *assignor) offerToReporter(id topology.TaskID) bool {
	reports := a.reported[id]
	order.SortStable(reports, func(x, y stateReport) int { return cmp.Compare(y.offset, x.offset) })
	accepts := func(r stateReport) bool { return a.offer(id, []*loadedMember{r.member}) }
	return slices.ContainsFunc(reports, accepts)
}

// returned lists the least loaded member of each process in Former[id] that is in the group again.
func (a *assignor) returned(id topology.TaskID) (members []*loadedMember) {
	for _, name := range a.Former[id] {
		if p := a.byName[name]; p != nil {
			members = append(members, p.leastLoaded())
		}
	}
	return members
}

// interleave orders tasks by partition first, which alternates the subtopologies. A member that
// loses tasks because it is above its quota then keeps some tasks of every subtopology.
func interleave(set topology.TaskSet) []topology.TaskID {
	ids := slices.Clone(set)
	order.Sort(ids, func(x, y topology.TaskID) int {
		return cmp.Or(cmp.Compare(x.Partition, y.Partition), x.Compare(y))
	})
	return ids
}
