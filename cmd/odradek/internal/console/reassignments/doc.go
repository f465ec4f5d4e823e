// Package reassignments is the console's section for moving replicas between brokers: progress and
// cancellation (reassignments.go), plans (start.go) and the replication throttle (throttle.go).
//
// It must never start a plan whose effect differs from the one that the user reviewed.
package reassignments
