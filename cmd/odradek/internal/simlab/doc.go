// Package simlab implements the subcommands of `odradek sim` that are front ends of sim/apprun:
//
//	play*.go    `sim play` runs a scenario file
//	sweep*.go   `sim sweep` is the command line of lab/sweep
//	serve*.go   `sim serve` offers a simulated cluster to real processes on real ports
//	api*.go     the HTTP API of `sim serve`
//	port*.go    its loopback ports, which refuse connections while a broker is down
//
// Read play.go first, or serve_seeds.go and then serve_seed.go.
package simlab
