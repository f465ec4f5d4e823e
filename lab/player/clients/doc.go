// Package clients runs the statements of a scenario that concern topics, producers and consumers,
// and evaluates the conditions on them. Its clients are deterministic, and follow the rules of
// Kafka's Java client.
//
//	produce.go, transact.go, consume.go, topics.go   the statements
//	producer*.go, consumer*.go                       the clients that carry them out
//	process*.go                                      their connections, metadata and retries
//
// An error from Kafka is an outcome, which the story tells. A statement fails only if it cannot be
// carried out. Evaluating a condition or taking measures never changes the run.
//
// # Differences from the Java client
//
// The defaults are those of the Java client 4.3.0, but the timing is not calibrated against it.
//
//   - A consumer has reset=earliest and auto-commit=false, and a poll has no limit on records.
//   - Records without a key go to each partition in turn. Keys are hashed as in Java.
//   - The buffer is unbounded, so sending never blocks. There is no compression.
//   - After the delivery timeout, the error is that of the last attempt.
//   - A connection attempt lasts at most 10 s or request-timeout. The pause after a failure starts
//     at backoff, instead of 50 ms.
//   - A client requests metadata from the brokers in turn, starting with bootstrap, and avoids
//     those that have recently failed.
//   - Each partition has its own fetches, without sessions or prefetching.
//   - A member takes part in rebalances between polls too. With an eager assignor, it then returns
//     to its committed offsets. One that has been removed from its group keeps its partitions and
//     generation until its next poll, so the coordinator rejects its commits.
//
// Read clients.go first. See docs/lab/scenarios.md.
package clients
