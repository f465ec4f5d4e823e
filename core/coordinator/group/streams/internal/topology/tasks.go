package topology

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/order"
)

// TaskID identifies a task, which processes one partition of each input topic of a subtopology.
type TaskID struct {
	Subtopology string
	Partition   int32
}

// TaskOf returns the task of a reported offset.
func TaskOf(o kmsg.TaskOffset) TaskID { return TaskID{o.SubtopologyID, o.Partition} }

// Compare orders tasks by subtopology, then by partition.
func (id TaskID) Compare(other TaskID) int {
	return cmp.Or(cmp.Compare(id.Subtopology, other.Subtopology),
		cmp.Compare(id.Partition, other.Partition))
}

// TaskSet is a sorted list of distinct tasks.
type TaskSet []TaskID

// NewTaskSet sorts ids in place and removes duplicates.
func NewTaskSet(ids []TaskID) TaskSet {
	order.Sort(ids, TaskID.Compare)
	return slices.Compact(ids)
}

// TasksFromWire returns the tasks that a message lists.
func TasksFromWire(list []kmsg.TaskIDs) TaskSet {
	var ids []TaskID
	for _, entry := range list {
		for _, p := range entry.Partitions {
			ids = append(ids, TaskID{entry.SubtopologyID, p})
		}
	}
	return NewTaskSet(ids)
}

// Wire groups the tasks by subtopology. It never returns nil, which means "unchanged" on the wire.
func (s TaskSet) Wire() []kmsg.TaskIDs {
	list := []kmsg.TaskIDs{}
	for i, id := range s {
		if i == 0 || id.Subtopology != s[i-1].Subtopology {
			list = append(list, kmsg.TaskIDs{SubtopologyID: id.Subtopology})
		}
		last := &list[len(list)-1]
		last.Partitions = append(last.Partitions, id.Partition)
	}
	return list
}

// Has reports whether the set contains a task.
func (s TaskSet) Has(id TaskID) bool {
	_, found := slices.BinarySearchFunc(s, id, TaskID.Compare)
	return found
}

// Without returns the tasks for which drop is false.
func (s TaskSet) Without(drop func(TaskID) bool) TaskSet {
	return slices.DeleteFunc(slices.Clone(s), drop)
}

// Assignment is a member's tasks by role.
type Assignment struct{ Active, Standby TaskSet }

// Empty reports whether there are no tasks.
func (a Assignment) Empty() bool { return len(a.Active) == 0 && len(a.Standby) == 0 }

// Has reports whether a task is present in either role.
func (a Assignment) Has(id TaskID) bool { return a.Active.Has(id) || a.Standby.Has(id) }

// Equal reports whether both have the same tasks in the same roles.
func (a Assignment) Equal(b Assignment) bool {
	return slices.Equal(a.Active, b.Active) && slices.Equal(a.Standby, b.Standby)
}

// Minus returns the difference for each role.
func (a Assignment) Minus(b Assignment) Assignment {
	return Assignment{a.Active.Without(b.Active.Has), a.Standby.Without(b.Standby.Has)}
}

// Plus returns the union for each role.
func (a Assignment) Plus(b Assignment) Assignment {
	return Assignment{NewTaskSet(slices.Concat(a.Active, b.Active)),
		NewTaskSet(slices.Concat(a.Standby, b.Standby))}
}
