// Package fixedseed makes rapid draw the same cases on every run. Every package that uses rapid
// imports it for this side effect, which dev/tidy enforces.
//
// RAPID_SEED or -rapid.seed selects another seed, and 0 a random one. The test cache does not
// record the variable, so add -count 1 when setting it. `make properties` does both.
package fixedseed
