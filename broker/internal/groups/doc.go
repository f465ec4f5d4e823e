// Package groups serves the consumer group and offset APIs. It routes each request to its group
// coordinator, whose state machine is in core/coordinator/group. OffsetCommit runs without a task.
// See docs/groups.md.
package groups
