// Package growth implements `odradek bench growth`, which measures what a broker pays for state
// and requests that clients make large, and how long an unrelated client waits meanwhile.
//
// A dimension is one thing that can grow. A trial runs its script at one size on new nodes, and a
// row compares the trials at N and 10N. The package never connects to a broker that it did not
// start, and never counts a response with an unexpected error code as work done.
//
// Read dimensions.go first, then trial.go and a script, such as those in topics.go. The method is
// described in docs/operate/benchmarks.md.
package growth
