// Package branchcount holds the counters of the instrumented build that `odradek sim coverage
// --shares` runs. Only code that the instrumentation inserts writes to them, so a process must
// execute one run at a time.
package branchcount
