// Package soak finds the tests that search for bugs, and shares CPU time among them.
//
// Such a test has one of these lines in its doc comment:
//
//	//soak:random       a rapid property, which draws other cases from another RAPID_SEED
//	//soak:exhaustive   an enumeration, which has more cases in the long suite
//
// A round is one execution of a test. Read schedule.go first. See docs/internals/step-checks.md.
package soak
