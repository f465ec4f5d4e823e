// Package chance provides the simulator's random numbers as counter-based integer streams, keyed
// by a seed and a purpose.
//
// A stream's nth value depends only on its key and n, so consuming more values from one stream
// never affects another. The package avoids floating point, whose rounding can differ between
// CPUs.
//
// Streams must not share state or read any input other than their key.
//
// Start with chance.go. See docs/internals/simulation.md.
package chance
