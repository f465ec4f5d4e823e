// Package dial creates the connections from this node to other brokers and controllers, batches
// requests to brokers, and probes a node before it becomes a voter.
package dial
