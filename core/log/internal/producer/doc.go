// Package producer implements a log's producer state: the epoch, last batches and open transaction
// of each idempotent or transactional producer. Table uses it to detect duplicate and out-of-order
// batches, and to compute the first unstable offset.
//
// The state is derived from the batches. It is saved in Apache Kafka's .snapshot files, which have
// only each producer's last batch (snapshot.go), and completely in the journal (state.go and
// packed.go).
//
// Read table.go first, then pages.go and transactions.go.
package producer
