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
// Read clients.go first. See docs/lab/clients.md.
package clients
