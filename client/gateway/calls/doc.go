// Package calls implements the parts of package gateway that consist of requests and responses:
// administration, offset commits and group membership, with their retry and fencing rules.
//
// Packages franz and sim/gateway each supply a [Transport], so the simulator runs the same code as
// production. The package must therefore be deterministic: it sends, waits, reads the clock and
// starts background work only through a Transport.
//
// Read transport.go first, then client.go. Package gatewaytest tests it on both transports.
package calls
