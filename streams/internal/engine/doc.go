// Package engine runs one member of a streams application: it joins the group, restores the stores
// of its tasks, feeds the tasks, and commits their work. It is synchronous, and reaches the cluster
// and the clock only through a gateway, so the simulator runs the same code as production.
//
// Exactly-once processing rests on four invariants:
//
//  1. A transaction holds the output, changelog records and input offsets of every task that
//     ran in it. The offsets carry the group's generation, which fences a task's former owner.
//  2. Local stores receive only committed writes.
//  3. A task starts by fetching stable offsets, and only then reads the changelog end offsets to
//     restore to. No former owner can commit after that fetch.
//  4. After a failed commit or a missed generation, every task restarts from its committed state.
//
// Read engine.go first, then commit.go and lifecycle.go.
package engine
