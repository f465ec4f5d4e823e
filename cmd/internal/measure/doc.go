// Package measure provides shared code for the benchmarks that compare Odradek with other programs.
// It needs Linux.
//
// All of them alternate between their contenders with Round. The comparisons with Java also share
// their flags and report (Bench), a broker, processes that are paused between turns, and the
// warm-up.
//
// Read race.go first, then process.go. The methods are in docs/measurements.md.
package measure
