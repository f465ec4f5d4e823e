package streams

import (
	"slices"

	"odradek/core/coordinator/group/streams/internal/tasks"
)

// owners indexes the current assignments by task. It holds counts because two members can appear to
// own a task while a compacted log is replayed.
type owners struct {
	// active counts the active copies of each task. copies counts a task's active and standby copies
	// in each process.
	active map[tasks.ID]int
	copies map[processTask]int
	// former lists the processes of departed members that had a task, oldest first. A restarted
	// process keeps its ID and its state directory, so the assignor prefers it. This is only a hint,
	// and is lost when a compacted log is loaded.
	former map[tasks.ID][]string
}

type processTask struct {
	process string
	task    tasks.ID
}

// formerMax bounds the former processes per task: the active copy and two standbys.
const formerMax = 3

func newOwners() owners {
	return owners{map[tasks.ID]int{}, map[processTask]int{}, map[tasks.ID][]string{}}
}

// count adds a member's tasks to the index (delta 1) or removes them (delta -1).
func (o *owners) count(m *member, delta int) {
	for _, owned := range []tasks.Assignment{m.assigned, m.revoking} {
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

// remember records the tasks of a departing member.
func (o *owners) remember(m *member) {
	process := m.metadata.ProcessID
	for _, id := range slices.Concat(m.assigned.Active, m.assigned.Standby) {
		list := append(slices.DeleteFunc(o.former[id], func(p string) bool { return p == process }),
			process)
		o.former[id] = list[max(len(list)-formerMax, 0):]
	}
}
