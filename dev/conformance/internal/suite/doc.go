// Package suite runs cases and reports their results. A Suite also gives the cases their broker,
// clients, topics and test data. Cases run one at a time, and a case that did not run must never
// count as passed. Read suite.go first, then run.go.
package suite
