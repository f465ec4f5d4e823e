// Package txn implements the transaction coordinator. For each transactional ID it tracks the
// producer, the partitions in the current transaction, and the transaction state.
//
//	InitProducerId --> Empty --add--> Ongoing --EndTxn--> PrepareCommit -markers-> CompleteCommit
//	                     ^               |                                            |     |
//	                     |               +------EndTxn or timeout--------> PrepareAbort ... |
//	                     +----------------------- InitProducerId ---------------------------+
//
// The Prepare record decides the outcome. Once it is durable, a transaction marker is written
// to each partition, followed by the Complete record. After loading, a coordinator resends the
// markers of every prepared transaction; duplicate markers are harmless.
//
// Each new producer instance gets a higher epoch, which fences its predecessor. With
// transaction.version 2 (KIP-890) the epoch also increases with every transaction, so a delayed
// request cannot end the next transaction. The request version, not the cluster's feature
// level, selects the protocol, so old and new clients can coexist.
//
// Invariants: state transitions follow the diagram. The persisted epoch of a producer ID never
// decreases. No request changes a transactional ID while its markers are being written.
//
// Read coordinator.go, then end.go, which has the EndTxn tables of both protocols. Sources:
// KIP-98, KIP-360, KIP-890; Kafka's TransactionCoordinator and TransactionMetadata.
package txn
