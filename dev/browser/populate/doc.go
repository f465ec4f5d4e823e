// Command populate fills an empty cluster for `make console-bench`:
//
//	populate HOST:PORT COUNT
//
// It creates COUNT topics with one partition and a few records, and a lagging group for each. The
// CLI would need a process per topic and group.
package main
