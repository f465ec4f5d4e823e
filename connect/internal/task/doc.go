// Package task runs one task of a connector: the loop between a source or sink and the cluster.
//
// The loops are deterministic. They reach the cluster and the clock through a gateway, and call
// connectors, converters and transforms only on a Thread, which package worker implements with a
// goroutine. A session is the lifetime of one source or sink. Any failure ends the session, and
// the next one starts from what has been committed.
//
// A failure of one topic or source part suspends only that part (suspension.go), and the sessions
// that follow omit it until it is retried. docs/guides/connect-errors.md has the rules.
//
// Read run.go first, then source.go or sink.go.
package task
