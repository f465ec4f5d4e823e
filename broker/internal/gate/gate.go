package gate

import (
	"slices"
	"sort"
	"time"

	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Gate belongs to one shard.
type Gate struct {
	loop       *task.Loop
	limit      int
	stallAfter time.Duration
	// used is the size of the passes of the current generation.
	used, generation int
	// queue is sorted by rank. ranks has the highest rank of each application, and served that of the
	// last waiter that started.
	queue  []waiter
	ranks  [budget.Applications]int64
	served int64
	// timer is armed while the queue is not empty.
	timer   *task.Timer
	stallAt kafka.Instant
}

type waiter struct {
	pass  *Pass
	size  int
	start func()
	// rank grows with the work that the application has queued.
	rank int64
}

// Pass is a place among the work in progress. The zero value is not held.
type Pass struct {
	gate             *Gate
	size, generation int
}

// New returns an open gate. Work that is larger than limit runs alone.
func New(loop *task.Loop, limit int, stallAfter time.Duration) *Gate {
	g := &Gate{loop: loop, limit: limit, stallAfter: stallAfter}
	g.timer = loop.NewTimer(g.advance)
	return g
}

// Enter acquires a pass and returns true if the work may start now. Otherwise the gate acquires the
// pass later, and then calls start, which must not block.
func (g *Gate) Enter(pass *Pass, clientID string, size int, start func()) bool {
	assert.That(pass.gate == nil, "a pass is acquired once")
	if len(g.queue) == 0 && g.acquire(pass, size) {
		return true
	}
	application := budget.Application(clientID)
	rank := max(g.ranks[application], g.served) + int64(size)
	g.ranks[application] = rank
	at := sort.Search(len(g.queue), func(i int) bool { return g.queue[i].rank > rank })
	g.queue = slices.Insert(g.queue, at, waiter{pass, size, start, rank})
	if at == 0 {
		g.timer.Set(g.loop.Now())
	}
	return false
}

// Release ends the work of a pass. It does nothing if the pass is not held.
func (p *Pass) Release() {
	g := p.gate
	p.gate = nil
	if g == nil || p.generation != g.generation {
		return
	}
	g.used -= p.size
	g.stallAt = g.loop.Now().Plus(g.stallAfter)
	if len(g.queue) > 0 {
		g.timer.Set(g.loop.Now())
	}
}

func (g *Gate) acquire(pass *Pass, size int) bool {
	if g.used > 0 && g.used+size > g.limit {
		return false
	}
	g.used += size
	g.stallAt = g.loop.Now().Plus(g.stallAfter)
	*pass = Pass{g, size, g.generation}
	return true
}

// advance starts the waiting work that fits.
func (g *Gate) advance() {
	if g.loop.Now() >= g.stallAt {
		g.generation++
		g.used = 0
	}
	for len(g.queue) > 0 {
		next := g.queue[0]
		if !g.acquire(next.pass, next.size) {
			g.timer.Set(g.stallAt)
			return
		}
		g.queue[0] = waiter{}
		g.queue = g.queue[1:]
		g.served = next.rank
		next.start()
	}
	g.queue = nil
}
