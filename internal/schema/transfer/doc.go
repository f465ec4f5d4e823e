// Package transfer copies the contents of a schema registry to another through the REST API, with
// the same IDs.
//
// An import keeps no state of its own. It compares a snapshot with the target, changes what
// differs, and compares again, so it can be repeated after any interruption.
//
// Read snapshot.go, then plan.go and apply.go.
package transfer
