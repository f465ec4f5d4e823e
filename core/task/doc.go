// Package task runs sequential, blocking-style code on a single-threaded event loop, without
// goroutines, mutexes or channels.
//
// A Task is a stackful coroutine (iter.Pull) on its shard's Loop. Scheduling is cooperative: a
// task runs until it blocks, and nothing else on the loop runs in the meantime. Only a loop
// event wakes it: a deadline, a Signal, a Future, a Queue, a Lock or a Semaphore. The environment
// drives the loop by calling Turn, and NextDeadline reports when the next turn is due. The same
// code therefore runs in the simulator and on a real epoll loop.
//
// The package never reads the system clock or starts a goroutine. The order in which tasks run
// depends only on the order of calls into the package and on Loop.ReadClock.
//
// Invariants: at most one task per loop runs at a time. A task has at most one pending wait. A
// cancelled task runs only its deferred functions. Tasks run in the order in which they became
// ready, except that urgent tasks run before ordinary ones. On an overloaded loop that order holds
// only within a flow (see Class), and there separately for the tasks that have yielded.
//
// Read loop.go first. See docs/internals/architecture.md.
package task
