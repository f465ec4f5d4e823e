// Package enumerate runs a test body once for every sequence of choices that it can make, such as
// every order of some messages or every step at which an operation can fail.
//
//	enumerate.Run(t, enumerate.Bounds{Deviations: 2}, func(c *enumerate.Case) {
//		store := newStore(c) // a Case is a testing.TB
//		for store.Busy() {
//			switch c.Choose("complete", "fail", "crash") {
//			...
//			}
//		}
//	})
//
// The search is stateless: each case starts the body again, so nothing has to be cloneable, but the
// body must be deterministic. The first option of [Case.Choose] is the default, and any other is a
// deviation. [Run] explores cases with fewer deviations first, so it reports a simplest failure.
// [Case.Any] makes a choice that is no deviation, and [Case.Visited] merges equal states.
// [Random] samples deeper cases of the same body. [Case.Play] is the loop for a body that delivers
// messages and injects faults. An [Injector] makes a choice of every call to a disk or an object
// store (steps.go).
//
// A failure prints the choices and the value of ENUMERATE_CASE that replays only that case. Call
// Run or Random at most once per test or subtest, so that -run selects one search.
package enumerate
