// Package clients contains the data path clients: producers with and without idempotence,
// consumers, the Scanner that reads everything back, and the TopicOwner, a scripted client for
// scenarios.
//
// Producers and consumers record their operations in the run's history. They may record an
// operation as failed only if its error proves that it had no effect.
package clients
