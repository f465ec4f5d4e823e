// Package measure is what the comparisons with Java share: a broker, processes that work in
// rounds, their CPU time and memory, the warm-up, and the columns of the results. It needs Linux.
//
// Read process.go first. The methods are in docs/measurements.md.
package measure
