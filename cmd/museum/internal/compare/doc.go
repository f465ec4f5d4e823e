// Package compare measures which bugs a search method finds within a budget of CPU time.
//
// A separate search for each bug would take hours, so one search has all bugs enabled. When a run
// fails, it is replayed with fewer and fewer bugs until the cause is known. A bug that fails the
// run alone is then disabled, and the search continues. Replays are not charged to the method.
//
// The package executes no simulation itself; see Execute.
//
// Start with search.go, then attribute.go. See docs/breaks/README.md.
package compare
