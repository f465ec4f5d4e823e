// Package measure provides the code that the benchmarks share.
//
// A benchmark uses Round to measure the compared programs alternately, and reports the Median of
// the rounds. For comparisons with Java, Bench provides the common flags, a broker, a warm-up phase
// and the report. A Process is a measured program, which is paused while another program is
// measured. Bench and Process need Linux.
//
// Read round.go first, then process.go. The package comment of each benchmark describes its method.
package measure
