// Package ports provides loopback ports that refuse connections while a simulated broker is down.
//
// On Linux, a port stays reserved meanwhile. Elsewhere another program can take it, which is
// reported when the broker restarts.
package ports
