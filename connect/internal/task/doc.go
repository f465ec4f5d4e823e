// Package task runs one task of a connector: the loop between a source or sink and the cluster.
//
// The loops are deterministic. They reach the cluster and the clock through a gateway, and call
// connectors, converters and transforms only on a Thread, which package worker implements with a
// goroutine. A session is the lifetime of one source or sink. Any failure ends the session, and
// the next one starts from what has been committed.
//
// A failure of one topic or source part suspends only that part (suspension.go), and the sessions
// that follow omit it until it is retried.
//
// A sink's topic fails on a bad record, an error of the target for that topic or a missing ACL. A
// source's part fails on a bad record, or if its output topic cannot be created, lacks an ACL or
// rejects a batch. A sink commits the records before a bad one, but a source only the earlier
// batches. Retries repeat no records of the healthy parts, although the first failure can make an
// at-least-once sink repeat what it had not committed. Each retry closes the sink, so the S3 sink
// writes smaller objects while a topic fails.
//
// Read run.go first, then source.go or sink.go.
package task
