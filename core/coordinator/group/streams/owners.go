package streams

import (
	"slices"

	"odradek/core/coordinator/group/streams/internal/topology"
)

// owners indexes the current assignments by task. It counts a task's owners instead of naming one,
// because two members can appear to own the task while a compacted log is replayed.
type owners struct {
	// active counts the active copies of each task. copies counts a task's active and standby copies
	// in each process.
	active map[topology.TaskID]int
	copies map[processTask]int
	// former lists, for each task, the processes of the departed members that owned it, oldest first.
	// A restarted process keeps its ID and its state directory, so the assignor prefers to give the
	// task back to that process. The lists are only a hint, and are lost when a compacted log is
	// loaded.
	former map[topology.TaskID][]string
}

type processTask struct {
	process string
	task    topology.TaskID
}

// formerMax limits the processes remembered per task: enough for an active copy and two standbys.
const formerMax = 3

func newOwners() owners {
	return owners{map[topology.TaskID]int{}, map[processTask]int{}, map[topology.TaskID][]string{}}
}

// count adds a member's tasks to the index (delta 1) or removes them (delta -1).
func (o *owners) count(m *member, delta int) {
	for _, owned := range []topology.Assignment{m.assigned, m.revoking} {
		for _, id := range owned.Active {
			addCount(o.active, id, delta)
			addCount(o.copies, processTask{m.metadata.ProcessID, id}, delta)
		}
		for _, id := range owned.Standby {
			addCount(o.copies, processTask{m.metadata.ProcessID, id}, delta)
		}
	}
}

func addCount[K comparable](counts map[K]int, key K, delta int) {
	if counts[key] += delta; counts[key] == 0 {
		delete(counts, key)
	}
}

// remember adds a departing member's process to o.former for each of the member's tasks.
func (o *owners) remember(m *member) {
	process := m.metadata.ProcessID
	for _, id := range slices.Concat(m.assigned.Active, m.assigned.Standby) {
		list := append(slices.DeleteFunc(o.former[id], func(p string) bool { return p == process }),
			process)
		o.former[id] = list[max(len(list)-formerMax, 0):]
	}
}

// shrink replaces the counts of a group without members, because Go never shrinks a map.
func (o *owners) shrink() {
	o.active = map[topology.TaskID]int{}
	o.copies = map[processTask]int{}
}
