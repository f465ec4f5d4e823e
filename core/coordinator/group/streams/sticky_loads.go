package streams

import (
	"cmp"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/order"
)

// loads is a partial assignment with the load of each member and process.
type loads struct {
	members   []*loadedMember
	processes []*process
	byName    map[string]*process
	// copies lists the processes that have each task. The first has the active copy.
	copies map[topology.TaskID][]*process
	// quota is the number of tasks per member. spare counts the members that may still get one extra.
	quota, spare int
}

type loadedMember struct {
	process         *process
	active, standby []topology.TaskID
}

func (m *loadedMember) load() int { return len(m.active) + len(m.standby) }

type process struct {
	members, tasks int
	// queue orders the members by load. Entries are updated lazily, in leastLoaded, so an entry's load
	// may be lower than its member's current load.
	queue *order.Heap[queued]
}

type queued struct {
	member *loadedMember
	load   int
}

func newLoads(members []stickyMember) *loads {
	l := &loads{byName: map[string]*process{}, copies: map[topology.TaskID][]*process{}}
	for _, spec := range members {
		p := l.byName[spec.Process]
		if p == nil {
			p = &process{queue: order.NewHeap(func(a, b queued) int { return a.load - b.load })}
			l.byName[spec.Process], l.processes = p, append(l.processes, p)
		}
		m := &loadedMember{process: p}
		p.members++
		p.queue.Push(queued{member: m})
		l.members = append(l.members, m)
	}
	return l
}

// setQuota divides a total number of task copies evenly among the members.
func (l *loads) setQuota(total int) {
	l.quota, l.spare = total/len(l.members), total%len(l.members)
	for _, m := range l.members {
		l.spare -= max(m.load()-l.quota, 0)
	}
}

func (l *loads) belowQuota(m *loadedMember) bool {
	return m.load() < l.quota || m.load() == l.quota && l.spare > 0
}

// give assigns the next copy of a task: first the active one, then the standbys.
func (l *loads) give(id topology.TaskID, m *loadedMember) {
	if m.load() >= l.quota {
		l.spare--
	}
	if len(l.copies[id]) == 0 {
		m.active = append(m.active, id)
	} else {
		m.standby = append(m.standby, id)
	}
	l.copies[id] = append(l.copies[id], m.process)
	m.process.tasks++
}

// processQueue returns a heap of the processes, ordered by load. Pop a process before giving it a
// task, because that changes its load.
func (l *loads) processQueue() *order.Heap[*process] {
	queue := order.NewHeap((*process).compareLoad)
	for _, p := range l.processes {
		queue.Push(p)
	}
	return queue
}

// compareLoad compares the numbers of tasks per member.
func (p *process) compareLoad(other *process) int {
	return cmp.Compare(p.tasks*other.members, other.tasks*p.members)
}

func (p *process) leastLoaded() *loadedMember {
	for {
		first, _ := p.queue.Peek()
		if first.load == first.member.load() {
			return first.member
		}
		p.queue.Pop()
		p.queue.Push(queued{first.member, first.member.load()})
	}
}
