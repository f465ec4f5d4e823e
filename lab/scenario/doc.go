// Package scenario parses scenario files: short scripts that describe a cluster, its clients, what
// happens to them and what is expected. Package player runs them.
//
// Every statement and condition is a Form in a table. Parse checks each line against its form and
// against the names that earlier lines have declared, so a file that parses can only fail for
// reasons that depend on the run. A File is immutable.
//
// Read form.go, then file.go and parser.go. The language is described in docs/lab/scenarios.md.
package scenario
