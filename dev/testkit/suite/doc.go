// Package suite divides the tests into a quick and a long suite, which share one build. It also
// has the helpers that all tests share: [NoError] and [Must] for errors, [Eventually] and [Await]
// for polling in real time until [WaitTimeout], [Log] for reading the log of concurrent code, and
// [AllocatedBytes] and [LiveBytes] for measuring memory.
//
// The quick suite is `go test ./...`. The long suite, `make long`, sets LONG_TESTS=1 and runs every
// test at its full size. In the quick suite, a package has about three seconds for its ordinary
// behaviour, the checks of generated pages, and the data of the releases. A search scales itself
// with [Size], [Sample] or [QuickChecks]. A test of a rare fault or of a limit calls [LongOnly],
// unless it takes less than about a tenth of a second.
//
// Call those four functions and [Long] from tests, never from TestMain or a package-level
// initializer. The test cache records only the variables that are read while tests run, and would
// otherwise return a quick result for the long suite.
package suite
