// Package sim is a deterministic simulator for programs written against core/env. It runs them on
// sharded nodes with a simulated network and disks, and injects faults chosen by a seed. The same
// seed produces the same run, event for event.
//
// A World has an event queue (sim/internal/schedule), a fault plan (sim/fault), a trace
// (sim/trace), a network (sim/network) and one disk per node (sim/disk). A Node outlives its
// processes: after kill -9, a power loss or Halt, it restarts on the same disk, possibly with a
// different shard count.
//
//	w := sim.New(sim.Config{Seed: 42, Faults: fault.Everything(), Swarm: true})
//	broker := w.AddNode("broker", 2, boot)     // boot runs once per shard
//	w.AddClient("client-1", work)              // one shard; never crashed
//	w.Unleash(broker)                          // start injecting faults
//	w.RunFor(time.Minute)
//	w.Calm()                                   // end faults and restart nodes
//	w.RunFor(10 * time.Second)
//	report := w.Close()                        // verdict, hash, faults, event log
//
// A panic or failed assertion in a simulated program fails the run without terminating the
// simulator. Shrink reduces a failed run to the decisions needed to reproduce it.
//
// A run must depend only on its seed or on a replayed decision list, never on the system clock,
// goroutine scheduling, map order or floating point.
//
// Start with world.go, then node.go and nemesis.go. See docs/internals/simulation.md.
package sim
