// Package queues is the share group workload: producers, unreliable workers and an operator use one
// topic, and jepsen/check/queues checks what they observe.
//
// The topic's records are called jobs. Clients act only on responses. The nodes' internal state is
// used only to label a request with the leader state that served it (terms.go), which the protocol
// does not reveal.
//
// Read workload.go first, then worker.go. See docs/simulation.md.
package queues
