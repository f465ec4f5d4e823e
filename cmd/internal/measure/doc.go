// Package measure provides shared code for the benchmarks that compare Odradek with other programs.
// It needs Linux.
//
// Every such benchmark uses Round to measure the compared programs alternately. For comparisons
// with Java, Bench provides the common flags, a broker, a warm-up phase and the report. A Process
// is a measured program, which is paused while another program is measured.
//
// Read round.go first, then process.go. The methodology is described in
// docs/reference/measurements.md.
package measure
