// Package groups serves the group and offset APIs. It routes each request to its group
// coordinator, whose state machine is in core/coordinator/group. OffsetCommit runs without a task.
// For share groups it also initializes and deletes state at the share coordinators; see
// share_state.go and docs/internals/groups.md.
package groups
