// Command ci runs the make targets of `make gate`, `make affected`, `make ci` and
// `make release-check`. It continues after a failure, and ends with a table of results, times and
// budgets. dev/make/ci.mk lists the targets.
//
// Two sequences run at once. The foreground has the tests that use real time, which mostly wait.
// The CPU-bound background has a lower priority, so that it does not delay them.
//
// Each target has one time limit, which only ends a hang. The Makefile turns off that of `go test`.
//
// With -since, it runs only the targets and packages that the changes since a commit can affect.
// graph.go finds the packages, and affected.go maps them to targets.
//
// It must never exit with 0 unless every selected target has passed. It imports only the standard
// library, so that it can report a tree that does not compile.
//
// Read main.go first. See CONTRIBUTING.md.
package main
