// Package dial creates the connections from this node to other brokers and controllers, and probes
// whether an address accepts connections.
package dial
