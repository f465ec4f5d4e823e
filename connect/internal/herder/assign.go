package herder

import (
	"cmp"
	"slices"
)

// load is the work that assign has given to a member.
type load struct {
	member
	tasks        []taskRef
	perConnector map[int]int
}

// taskRef identifies a task by the index of its connector and the index of its slot in that
// connector.
type taskRef struct{ connector, slot int }

func (l *load) add(t taskRef) {
	l.tasks = append(l.tasks, t)
	l.perConnector[t.connector]++
}

func compareLoads(a, b *load) int { return cmp.Compare(len(a.tasks), len(b.tasks)) }

// assign updates the slots so that the members' task counts differ by at most 1, and moves as few
// tasks as it can. Where it has a choice, it spreads each connector's tasks over the members. A
// slot whose owner changes gets the given epoch.
func assign(connectors []connector, members []member, epoch int64) {
	loads, byWorker := make([]*load, len(members)), map[string]*load{}
	for i, m := range members {
		loads[i] = &load{member: m, perConnector: map[int]int{}}
		byWorker[m.Worker] = loads[i]
	}
	var orphans []taskRef
	for i, c := range connectors {
		for j, s := range c.Slots {
			if l := byWorker[s.Worker]; l != nil {
				l.add(taskRef{i, j})
			} else {
				orphans = append(orphans, taskRef{i, j})
			}
		}
	}
	for _, t := range orphans {
		slices.MinFunc(loads, func(a, b *load) int {
			return cmp.Or(compareLoads(a, b), a.perConnector[t.connector]-b.perConnector[t.connector])
		}).add(t)
	}
	balance(loads)
	for _, l := range loads {
		for _, t := range l.tasks {
			c, owner := connectors[t.connector], l.member
			if c.Unfenced > 0 {
				owner.ID = ""
			}
			if c.Slots[t.slot].member != owner {
				c.Slots[t.slot] = slot{owner, epoch}
			}
		}
	}
}

func balance(loads []*load) {
	for {
		from, to := slices.MaxFunc(loads, compareLoads), slices.MinFunc(loads, compareLoads)
		if len(from.tasks)-len(to.tasks) <= 1 {
			return
		}
		surplus := func(t taskRef) int {
			return from.perConnector[t.connector] - to.perConnector[t.connector]
		}
		moved := slices.MaxFunc(from.tasks, func(a, b taskRef) int { return surplus(a) - surplus(b) })
		from.tasks = slices.DeleteFunc(from.tasks, func(t taskRef) bool { return t == moved })
		from.perConnector[moved.connector]--
		to.add(moved)
	}
}
