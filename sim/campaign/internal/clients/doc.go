// Package clients contains the data path clients: producers with and without idempotence,
// consumers, the Scanner that reads everything back, and the TopicOwner, a scripted client for
// scenarios. It also has the admin client (admin*.go), transactional clients (txn_*.go), a client
// that is checked against sim/model (model_*.go) and one that exceeds its quotas (quota_*.go).
//
// Producers and consumers record their operations in the run's history. They may record an
// operation as failed only if its error proves that it had no effect.
package clients
