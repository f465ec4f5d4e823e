// Package httptransport builds the HTTP transport of a connector, with its TLS settings and proxy.
//
// A proxy never widens what connect.Access allows: the target of each request must be an allowed
// host, and so must a proxy from a connector's configuration. A proxy from the worker's environment
// is the operator's choice and needs no permission.
//
// Read transport.go first.
package httptransport
