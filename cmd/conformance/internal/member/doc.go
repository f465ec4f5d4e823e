// Package member runs consumer group members of each client library. A member is a separate
// process, so that it can be killed, and its output is parsed into the events of package history.
// Read process.go first, then programs.go.
package member
