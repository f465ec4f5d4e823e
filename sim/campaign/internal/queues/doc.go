// Package queues is the share group workload: producers, unreliable workers and an operator use one
// topic, and jepsen/check/queues checks what they observe.
//
// The topic's records are called jobs. Clients act only on responses. The nodes' internal state is
// used only to label each request with its term, which the protocol does not reveal. A term begins
// whenever a leader loads a share partition's state (terms.go).
//
// Read workload.go first, then worker.go. See docs/reference/simulation-rules.md.
package queues
