// Package groups implements the commands for every type of group:
//
//	groups.go     `odradek groups`: list, describe and delete groups, and reset their offsets
//	queues*.go    `odradek queues`, for share groups, on top of client/admin/queue
//	worker*.go    the share group member that runs the jobs of `odradek queues work`
//	streams*.go   `odradek streams`: list, describe and reset applications of package streams
//
// Read groups.go first.
package groups
