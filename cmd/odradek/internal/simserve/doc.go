// Package simserve implements `odradek sim serve`, the front end of sim/apprun:
//
//	serve*.go   offers a simulated cluster to real processes on real ports
//	api*.go     its HTTP API
//	port*.go    its loopback ports, which refuse connections while a broker is down
//
// Read serve_seeds.go first, and then serve_seed.go.
package simserve
