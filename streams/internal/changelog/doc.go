// Package changelog keeps local stores equal to a committed prefix of their changelogs.
//
// A [Store] advances in one of two ways. While a [Restorer] follows it, it receives the changelog's
// records: this serves restoring tasks, standbys and global stores. While its task runs, it
// receives the task's writes after their transaction has committed. Read store.go first.
//
// A changelog can lose what a store needs. The files tombstones.go and audit.go handle tombstones
// that compaction has removed, and missing.go handles deleted and truncated records. The file
// overlap.go finds local state whose history differs from the changelog's.
package changelog
