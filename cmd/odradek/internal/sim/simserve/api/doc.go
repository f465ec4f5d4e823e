// Package api is the HTTP API of `odradek sim serve`, with which a test inspects the simulated
// cluster and causes faults.
//
// It has no authentication. It therefore listens only on loopback addresses, and rejects the
// requests that another web site can make a browser send.
package api
