// Command soak runs the component simulators with fresh seeds for a given time. Run it in the
// repository root.
//
//	go run ./dev/soak --time 10m                 # all tests that have a soak directive
//	go run ./dev/soak --time 1m ./controller/... # those of some packages
//	go run ./dev/soak --list
//
// The tests get equal CPU time. The time starts after the build, and rounds that are in flight at
// its end are completed. A failure prints the command that replays it, and the other tests
// continue. The exit status is 1 if a test failed, or if the time did not suffice to run each once.
//
// See package dev/internal/soak.
package main
