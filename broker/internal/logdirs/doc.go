// Package logdirs moves replicas between the log directories of a broker, and keeps the controller
// informed of where they are. It serves AlterReplicaLogDirs and DescribeLogDirs.
//
// The disks are the source of truth for a replica's directory; the metadata follows asynchronously.
// A move never changes a replica's role, and never removes the source before the copy is durable.
//
// Read moves.go and assignments.go, and move.go in package log. See docs/operate/disks.md. Source:
// KIP-113, KIP-858.
package logdirs
