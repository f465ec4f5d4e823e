// Package groups serves the group and offset APIs. It routes each request to its group
// coordinator, whose state machine is in core/coordinator/group. OffsetCommit runs without a task.
// For share groups it also initializes and deletes state at the share coordinators; see
// share_state.go. For the protocols, see docs/internals/groups.md.
//
// Each API has a file named after its key, and metrics*.go collect the groups' members, offsets and
// lag. Read handler.go first.
package groups
