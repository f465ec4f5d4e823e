// Package soak finds the tests that search for bugs, and shares CPU time among them.
//
// Such a test has one of these lines in its doc comment:
//
//	//soak:random       a rapid property, which draws other cases from another RAPID_SEED
//	//soak:exhaustive   an enumeration, which has more cases in the long suite
//
// The test with the least CPU time so far runs next. A random test has one round at the quick
// suite's size, and then any number at full size. An exhaustive test has one round at each size.
//
// A round is one execution of a test. Read schedule.go first.
package soak
