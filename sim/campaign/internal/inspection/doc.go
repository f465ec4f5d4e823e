// Package inspection has the checks that accompany a run, whatever its workload.
//
// Start attaches the checker of internal/lab/invariants (rules R-* and I-*). WatchResponses covers
// transient errors (T-*), and CheckSettings the parsing of settings. A check must not change the
// state of a broker. Read invariants.go first.
package inspection
