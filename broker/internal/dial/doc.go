// Package dial creates the connections from this node to other brokers and controllers, batches
// requests to brokers, and probes whether an address accepts connections.
package dial
