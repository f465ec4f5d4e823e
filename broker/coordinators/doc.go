// Package coordinators is the coordinator runtime. It runs a coordinator.Machine on a partition of
// an internal topic while this broker leads it, and is independent of groups and transactions.
//
//	leadership gained --> Begin: replay the log; requests get a retriable error
//	requests, timeouts, background jobs
//	    -> a step: the state machine returns records and responses
//	    -> the records are appended as one batch (but see oversized.go), then applied
//	    -> the responses wait until all applied records are below the high watermark
//	leadership lost ----> End: pending requests fail with NOT_COORDINATOR
//
// A coordinator is one task that runs steps sequentially, so each sees the effects of the last.
// Requests that arrive during a step are batched into the next, as far as the state machine allows,
// and share one flush. The task yields between steps, and within one if the machine calls Pace.
//
// A failed append has no effect. If the failed step also changed in-memory state that no record
// describes, the state machine is reloaded from the log.
//
// Invariants: each request completes exactly once. No response, even to a read, exposes state that
// a crash or a leader change could undo. The state equals a replay of the log.
//
// Read coordinator.go, then step.go. Source: Kafka's CoordinatorRuntime (KIP-848).
package coordinators
