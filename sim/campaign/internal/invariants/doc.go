// Package invariants inspects the nodes during a run, and fails it as soon as a named rule is
// violated, even if no client would notice.
//
// The Checker covers the controller quorum (rules R-*) and partition replication (I-*).
// WatchResponses covers latency and transient errors (T-*), and CheckSettings the parsing of
// settings. A check must not change the state of a broker. Read checker.go first.
package invariants
