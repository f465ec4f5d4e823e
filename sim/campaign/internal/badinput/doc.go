// Package badinput sends simulated brokers malformed frames, oversized requests, invalid UTF-8,
// invalid inter-node requests and invalid controller responses. A broker must reject them without
// affecting other clients.
package badinput
