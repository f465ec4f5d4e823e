// Package schedule provides the simulator's clock and its event queue, a heap ordered by time and
// sequence number.
//
// The simulated network and disks act in events and post their results to a Lane, which models one
// shard's thread. A lane delivers its posts, runs one turn of its task.Loop, and sleeps until the
// next post or deadline. Posts accumulate while a lane is busy or stalled, so a slow shard
// receives them in batches.
//
// Invariants: time is monotonic; simultaneous events run in creation order; one lane runs at a
// time; a dead lane receives no posts; events do not allocate in the steady state. The scheduler
// must not interpret an event's contents.
//
// Start with scheduler.go, then lane.go. See docs/internals/simulation.md.
package schedule
