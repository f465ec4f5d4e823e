// Package transactions serves the transaction APIs. It allocates producer IDs, verifies with the
// coordinator that a partition is in a transaction (KIP-890), and sends and appends transaction
// markers.
//
// The coordinator's state machine is in core/coordinator/txn. See docs/internals/transactions.md.
package transactions
