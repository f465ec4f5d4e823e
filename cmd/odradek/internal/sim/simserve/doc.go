// Package simserve implements `odradek sim serve`, the front end of package lab for real ports and
// real processes.
//
//	ports   loopback ports that refuse connections while a broker is down
//	child   a command and its descendants
//	api     the HTTP API
//
// Read seeds.go first, then seed.go.
package simserve
