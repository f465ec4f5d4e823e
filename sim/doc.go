// Package sim is a deterministic simulator for programs written against core/env. It runs them on
// sharded nodes with a simulated network and disks, and injects faults chosen by a seed. The same
// seed produces the same run, event for event.
//
// A World has an event queue, a fault plan, a trace, a network and one disk per node. A Node
// outlives its processes: after kill -9, a power loss or Halt, it restarts on the same disk,
// possibly with a different shard count.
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
// Start with world.go and node.go. nemesis.go injects the faults of nodes and links; the network
// and the disks inject those of single operations. See docs/internals/simulation.md.
//
// # The world
//
//	fault                      the kinds of faults, and the plan that decides which are injected
//	network, disk, simobjects  the simulated network, disks and object store
//	chance                     random numbers
//	trace                      the hash and the record of a run
//	internal/schedule          the clock and the event queue
//	internal/disturbance       what was done to each node and link, and when
//	internal/directed          the faults that a workload injects itself
//
// # The broker in it
//
//	server, cluster            the production broker on simulated nodes
//	client, gateway            Kafka clients
//	internal/member            a member of a consumer group
//	campaign                   the workloads and checks of `odradek sim run`
//	seeds                      scenarios and recipes of past bugs, which tests replay
//	testbed                    runs streams and connectors under faults
//	internal/steptest          interrupts a cluster at every step
//
// # Checks
//
//	invariants, exempt         rules that hold after every event, and their exemptions
//	logaudit                   recomputes what a replica derives from its batches
//	internal/crashimage        starts a broker on the disk that a crash would leave
//	model, requestfuzz         a reference model of Kafka, and random requests
//	oracle                     compares the responses with those of Apache Kafka
//
// # Tools
//
//	story, page                a run as text, and as a timeline
//	explore                    a guided search for failing runs
//	coverage, seedrun          what no run reaches, and runs of modified code
//
// # Users' applications
//
//	apprun, faultspec          runs a program against simulated brokers, with scripted faults
//	simtest                    does so inside a Go test, on virtual time
package sim
