// Package sweep plays a scenario with every combination of some values and with a range of seeds,
// estimates each measure's mean over the seeds, and reports the result.
//
// The unit of observation is the run: the records of one run share their faults, and so are not
// independent. A value that could not be measured is missing, with a reason, and never zero.
// Results do not depend on the number of parallel jobs.
//
// Read plan.go first, then run.go. estimate.go has the statistics, the report files the output
// formats, and the plot files the drawing. See docs/lab/experiments.md.
package sweep
