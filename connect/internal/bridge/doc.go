// Package bridge runs the deterministic loops of package task in production: against a real
// cluster, and with each source or sink on a goroutine of its own, so that one that panics or hangs
// fails only its task.
package bridge
