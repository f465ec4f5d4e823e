// Package clusterbench implements the `odradek bench` commands that start their own node
// processes: idle, partitions, bulk, distance, replay, latency, mixed, traffic and tiered. They
// need Linux.
//
// The package never connects to a broker that it did not start. A run kills its nodes and deletes
// their data, also when it fails or is interrupted.
//
// Read run.go first, then idle.go, and comparison.go for the commands that have --against. The
// methodology is described in docs/operate/benchmarks.md.
package clusterbench
