package shard

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// Gate admits one task at a time, in order of arrival. A burst of large requests that pass through
// a gate takes the CPU share and the working memory of one request. The zero value is open.
type Gate struct {
	// tasks counts the holder and the waiting tasks.
	tasks int
	next  task.Signal
}

// Enter waits for the task's turn. The task must not be cancelled while the shard runs.
func (g *Gate) Enter(t *task.Task) {
	g.tasks++
	if g.tasks > 1 {
		// Wait cannot fail without a deadline.
		_ = g.next.Wait(t, kafka.Never, "earlier requests of its kind")
	}
}

// Leave admits the next task.
func (g *Gate) Leave() {
	g.tasks--
	g.next.Notify()
}
