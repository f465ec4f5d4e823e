// Package streamkill runs a stream-processing application as several real processes, kills and
// pauses them and their brokers, and checks that the committed output is exact.
//
// The workload is chosen so that each output key has one correct sequence of values, however the
// partitions interleave. model.go computes those sequences from the input, and must never use
// package streams. A lost, repeated or reordered update therefore fails the run.
//
// Read run.go first, then application.go. docs/guides/streams.md describes the library.
package streamkill
