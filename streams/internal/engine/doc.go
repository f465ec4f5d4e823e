// Package engine runs one member of a streams application: it joins the group, restores the stores
// of its tasks, feeds the tasks, and commits their work. It is synchronous, and reaches the cluster
// and the clock only through a gateway, so the simulator runs the same code as production.
//
// Exactly-once processing rests on four invariants:
//
//  1. A transaction holds the output, changelog records and input offsets of every task that
//     ran in it. The offsets carry a generation in which no other member can have received any of
//     those tasks, which fences a task's former owner.
//  2. Local stores receive only committed writes.
//  3. A task starts by fetching stable offsets, and only then reads the changelog end offsets to
//     restore to. No former owner can commit after that fetch.
//  4. After a failed commit or a missed generation, every task restarts from its committed state.
//     The exception is a commit without a transaction that a rebalance rejects: it is repeated.
//
// Tasks keep running during a rebalance, and a transaction may commit in a later generation than
// the one in which it began. Engine.followGeneration decides when that preserves invariant 1.
//
// To watch the engine under faults, and to see the checks catch the planted bugs 250 to 259, run:
//
//	ODRADEK_SEED=42 ODRADEK_EXPLAIN=1 go test -v -run Faults ./examples/wordcount
//	go run ./dev/museum --known --only 250
//
// Read engine.go first, then commit.go, lifecycle.go, group.go and assignment.go. The files
// setup.go, offsets.go and growth.go keep the topology, the offsets and the topics consistent
// with the manifest, and gaps.go and tombstones.go stop at deleted input. The files limits.go and
// rejection.go handle output that a broker rejects.
// The file facts.go records what package recovery compares after a restore, and losses.go looks for
// reasons to compare it. The files order.go and watermarks.go connect package watermark.
package engine
