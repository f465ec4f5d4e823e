// Package pipeline checks an application that writes one output record for each input record. It
// feeds the input during the faults, and then compares the two topics.
//
// Which records are missing, duplicated or reordered depends only on the logs, which are read again
// after the application has stopped. The requests that cross the bridge distinguish a lost record
// from a stalled application, and tell the story of one record.
//
// A Test's methods require the lock of the bridge's cluster, except for those with a context.
// Read config.go first, then test.go and verdict.go.
package pipeline
