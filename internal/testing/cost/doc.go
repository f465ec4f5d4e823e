// Package cost measures work and memory without a clock, for tests of how cost grows.
//
// It reads counters of the whole process, so a test that uses it must not call t.Parallel.
// Allocations do not reveal a scan that allocates nothing; count its steps instead.
package cost
