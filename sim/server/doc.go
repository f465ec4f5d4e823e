// Package server runs the broker on simulated nodes, with the same code and settings as `odradek
// serve`.
//
// It does not check the broker's behaviour. Callers can inspect each process and wrap its
// env.World with their own checks.
//
// Start with node.go. See docs/internals/simulation.md.
package server
