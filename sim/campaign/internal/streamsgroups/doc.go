// Package streamsgroups runs a streams group (KIP-1071) whose members crash, stall, revoke late and
// rejoin, while an operator creates the source topic late and deletes the changelog.
//
// The checks do not depend on time. Two members may hold the same task, provided that one of them
// has been fenced. An acknowledged offset commit goes through the coordinator's log, and so proves
// that its member was not. Read workload.go first, then checks.go.
package streamsgroups
