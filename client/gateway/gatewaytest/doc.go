// Package gatewaytest is the contract test that every implementation of package gateway passes.
//
// The cases need a healthy cluster that accepts a session timeout of 30 s.
// They use only the gateway and its clock, so they also run inside the simulator.
// Read cases.go first.
package gatewaytest
