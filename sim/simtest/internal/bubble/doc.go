// Package bubble runs code that was not written for testing/synctest in a bubble. It tolerates
// goroutines that never exit, explains why virtual time is stuck, and seeds the bubble if the
// program was built by cmd/seededtest.
//
// Read run.go first, then watchdog.go.
package bubble
