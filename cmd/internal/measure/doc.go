// Package measure provides shared code for the benchmarks that compare Odradek with other programs.
// It needs Linux.
//
// Every such benchmark uses Round to measure the compared programs alternately. For comparisons
// with Java, the package also provides the common flags and report (Bench), a broker, processes
// that are paused while another is measured, and the warm-up.
//
// Read round.go first, then process.go. The methodology is described in docs/measurements.md.
package measure
