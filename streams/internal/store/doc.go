// Package store is a task's view of one partition of a store: timestamped values
// in a write buffer above a backend that holds only committed state.
//
//	Savepoint, then Get, Put, Delete, Range; Rollback on failure    each step
//	Expire, Changes; the transaction ends; Commit or Abort          each commit
//	Restore                                                         before the task runs
//
// The buffer doubles as a cache of recently used keys. No read depends on what is
// cached, or on whether a write has been committed.
//
// Read store.go first.
package store
