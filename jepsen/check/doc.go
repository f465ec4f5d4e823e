// Package check is a black-box consistency checker for Kafka-compatible logs. It takes a [History]
// of client requests and responses, and reports anomalies such as lost, duplicated or reordered
// records.
//
// The simulator and the tests against real processes use the same checks. The package does no I/O,
// and a history always yields the same verdict.
//
// # Requirements on a history
//
//   - Calls and returns are numbered in the order in which the recorder saw them ([Event]).
//     Millisecond timestamps would make half of all operations appear concurrent.
//   - Every produced record is unique, so that its [Hash] identifies the operation that wrote it.
//   - An operation is Failed only if it certainly had no effect. Any other error is Unknown.
//     Misclassifying an outcome invalidates every check.
//   - Partitions start at offset 0 and contain no transactions.
//
// # Method
//
// Offsets reveal the order of appends, so checking linearizability needs no search. The sweep
// (sweep.go) sorts by offset and looks for an operation that completed before one with a lower
// offset began. A batch with an unknown outcome is placed where a client read it. Otherwise it is
// omitted, or fitted into offsets that were deleted unread (gaps.go). An inconclusive history is
// Undecided, never a pass.
//
// RunSearched cross-checks the sweep with Porcupine's exhaustive search, on windows that end where
// no operation is in flight (search.go, window.go). A disagreement is a bug in one of the two, and
// fails the run.
//
// Read history.go first, then view.go and sweep.go. See docs/internals/simulation.md.
package check
