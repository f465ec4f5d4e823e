package shard

import (
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Siblings runs functions on the instances of one component, of which each shard has one. A
// function may use the instance that it is given. It may also use the caller's variables, because
// the caller waits. It must not use the calling shard's instance.
//
// Siblings is an interface so that importers do not compile its methods again; see
// core/base/opaque.
type Siblings[T any] interface {
	// On runs fn on one shard and waits for it. On the calling shard, fn runs in t.
	On(t *task.Task, shard int, name string, fn func(*task.Task, T))
	// OnEach runs fn on the given shards concurrently and waits for all of them.
	OnEach(t *task.Task, shards []int, name string, fn func(*task.Task, T))
	// OnAll is OnEach for every shard of the node.
	OnAll(t *task.Task, name string, fn func(*task.Task, T))
}

type siblings[T any] struct {
	ctx  *Context
	self T
}

// Register makes a component reachable from its instances on the other shards.
func Register[T any](ctx *Context, self T) Siblings[T] {
	ctx.components = append(ctx.components, self)
	return &siblings[T]{ctx, self}
}

// Instance returns a shard's registered component of type T. Only that shard may use it.
func Instance[T any](ctx *Context) T { return find[T](ctx.components) }

func find[T any](components []any) (found T) {
	for _, component := range components {
		if found, ok := component.(T); ok {
			return found
		}
	}
	assert.Unreachable("every shard has the same components")
	return found
}

// call is a function that runs in a task on another shard, in the caller's class.
type call struct {
	name   string
	class  task.Class
	origin int
	run    func(t *task.Task, components []any)
	done   task.Future[struct{}]
}

// callDone returns a finished call to its origin.
type callDone struct{ call *call }

// On implements Siblings.
func (s *siblings[T]) On(t *task.Task, shard int, name string, fn func(*task.Task, T)) {
	if shard == s.ctx.Index() {
		fn(t, s.self)
		return
	}
	s.send(t, shard, name, fn).await(t)
}

// OnEach implements Siblings.
func (s *siblings[T]) OnEach(t *task.Task, shards []int, name string, fn func(*task.Task, T)) {
	var remote []*call
	for _, shard := range shards {
		if shard != s.ctx.Index() {
			remote = append(remote, s.send(t, shard, name, fn))
		}
	}
	if len(remote) < len(shards) {
		fn(t, s.self)
	}
	for _, c := range remote {
		c.await(t)
	}
}

// OnAll implements Siblings.
func (s *siblings[T]) OnAll(t *task.Task, name string, fn func(*task.Task, T)) {
	shards := make([]int, s.ctx.World.Shards.Count())
	for i := range shards {
		shards[i] = i
	}
	s.OnEach(t, shards, name, fn)
}

func (s *siblings[T]) send(t *task.Task, shard int, name string, fn func(*task.Task, T)) *call {
	c := &call{name: name, class: t.Class(), origin: s.ctx.Index()}
	c.run = func(t *task.Task, components []any) { fn(t, find[T](components)) }
	s.ctx.World.Shards.Send(shard, c)
	return c
}

func (c *call) await(t *task.Task) { _, _ = c.done.Await(t, kafka.Never, "shard work: "+c.name) }

// Receive handles a message from another shard and reports whether it was for this package.
func (c *Context) Receive(message any) bool {
	switch m := message.(type) {
	case *call:
		c.World.Loop.SpawnIn(m.class, m.name, func(t *task.Task) {
			m.run(t, c.components)
			c.World.Shards.Send(m.origin, callDone{m})
		})
	case callDone:
		m.call.done.Resolve(struct{}{}, nil)
	default:
		return false
	}
	return true
}
