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
// A test is included if it has one of these lines in its doc comment:
//
//	//soak:random       a rapid property, which draws other cases from another RAPID_SEED
//	//soak:exhaustive   an enumeration, which has more cases in the long suite
//
// A round is one execution of a test, and the test with the least CPU time so far runs next. A
// random test has one round at the quick suite's size, and then any number at full size. An
// exhaustive test has one round at each size.
//
// Read schedule.go first.
package main
