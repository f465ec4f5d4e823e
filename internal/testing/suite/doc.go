// Package suite divides the tests into a quick and a long suite, which share one build. It also
// has [Log], for tests that read the log of concurrent code.
//
// The quick suite is `go test ./...`. The long suite, `make long`, sets LONG_TESTS=1 and runs every
// test at its full size. A test that takes more than about a second should scale itself with
// [Size], [Sample] or [QuickChecks], or, if it cannot, call [LongOnly].
//
// Call these functions from tests, never from TestMain or a package-level initializer. The test
// cache records only the variables that are read while tests run, and would otherwise return a
// quick result for the long suite.
package suite
