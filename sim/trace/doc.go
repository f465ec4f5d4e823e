// Package trace records a simulated run: a rolling hash of all events, hash checkpoints for
// locating where two runs diverge, and a readable event log (Story).
//
// The rolling hash is a fast 64-bit hash; Sum computes SHA-256 over its checkpoints. Events are
// stored as structured notes and formatted on demand, so the displayed wording does not affect the
// hash. Only the events selected by Watch are formatted during the run.
//
// Tracing must not influence the run. A hash does not depend on the CPU, which `make same-hashes`
// checks for amd64, arm64 and WebAssembly, but not for 32-bit CPUs.
//
// Start with hash.go, then story.go. See docs/internals/simulation.md.
package trace
