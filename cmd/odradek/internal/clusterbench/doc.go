// Package clusterbench implements the `odradek bench` commands that start their own cluster of
// three node processes: idle, partitions, bulk and distance. They need Linux.
//
// The package never connects to a broker that it did not start. A run kills its nodes and deletes
// their data, also when it fails or is interrupted.
//
// Read run.go first, then idle.go. The methodology is described in docs/benchmarks.md.
package clusterbench
