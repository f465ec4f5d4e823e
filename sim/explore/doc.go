// Package explore searches for failing simulator runs, guided by what earlier runs reached.
//
// A run reports its features: transitions, transitions soon after a fault, and abstract states of
// the cluster. For each feature the corpus keeps a few witnesses, which are moments of runs that
// reached it. The explorer picks a feature, preferring rare ones, replays a witness up to its
// moment and changes what follows: it injects the next second event from the feature's enumeration,
// or only changes the randomness. Whatever the new run reaches can be branched from in turn.
//
// A second event is an effect (sim.Effects) at a step, which is a turn of one of the node's event
// loops or a disk operation. Crashes expose state that is not durable, and those within I/O expose
// partial work on several files. A stall or an isolation before a crash exposes responses that were
// sent too early. Pauses expose timeouts and retries, and stalled shards expose races. A shutdown,
// an isolation or a peer's crash moves leaders, coordinators and controllers.
//
// After a branch, the run heals and makes its usual checks, but skips its scripted scenario. A
// branch from outside the fault phase has no second event, because a scenario's checks assume that
// no other fault occurs.
//
// The explorer only chooses recipes and learns from outcomes; the caller executes them. Its choices
// must depend only on its seed, the corpus and the order of those calls.
//
// Start with explorer.go. See docs/lab/search.md.
package explore
