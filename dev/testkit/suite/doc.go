// Package suite divides the tests into a quick and a long suite, which share one build. It also
// has the helpers that all tests share: [NoError] and [Must] for errors, [Eventually] and [Await]
// for polling in real time until [WaitTimeout], [Log] for reading the log of concurrent code, and
// [AllocatedBytes] and [LiveBytes] for measuring memory.
//
// The quick suite is `go test ./...`. The long suite, `make long`, sets LONG_TESTS=1 and runs every
// test at its full size. A test that takes more than about a second should scale itself with
// [Size], [Sample] or [QuickChecks], or, if it cannot, call [LongOnly].
//
// Call those four functions and [Long] from tests, never from TestMain or a package-level
// initializer. The test cache records only the variables that are read while tests run, and would
// otherwise return a quick result for the long suite.
package suite
