// Package tasklock provides mutual exclusion among the tasks of one shard. A task needs it only to
// keep other tasks out while it blocks. A Lock is not reentrant, and not safe for use by threads.
package tasklock
