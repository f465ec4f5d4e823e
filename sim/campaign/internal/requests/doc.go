// Package requests sends the brokers requests that they must reject: malformed ones
// (bad_input_*.go), unauthorized ones (security_*.go) and generated ones.
//
// The other files are the workload Requests, which generates requests of every API and version.
// Most fields of a request are plausible, so that it passes the first checks, and a few are not.
//
// The requests change topics, groups and ACLs at random, so the run has no history to check.
// Instead, no broker may panic, halt without a cause or send a malformed response. Once the faults
// have ended every request must be answered, and after a restart every broker must accept a write.
//
// The rules for cleanup, derived state and the causes of other degradations do not apply.
//
// Start with workload.go. values.go lists the values of each field.
package requests
