// Package coordinator defines the interface between a coordinator and the broker that runs it.
//
// A coordinator stores the state of a set of keys (group IDs or transactional IDs) in one
// partition of an internal topic (__consumer_offsets or __transaction_state). Its logic is a
// Machine, a pure state machine. For each request or timeout, the Machine produces a Decision:
// records to append, and responses to send once the records are durable. The runtime in
// broker/coordinators owns the log, the clock and the pending requests.
//
//	requests --> Handle --+
//	timeouts --> Expire --+--> Decision{Records, Answers} --> log --> Apply
//	                                                           |
//	                                                           +--> responses, once durable
//
// Invariant: persistent state changes only in Apply, which behaves the same during replay as
// during normal operation. A machine loaded from the log, compacted or not, therefore has the
// state of the machine that wrote it.
//
// The subpackages group and txn implement Machine. Read machine.go, then decision.go. Sources:
// Kafka's CoordinatorShard and CoordinatorRuntime (KIP-848).
package coordinator
