// Package record encodes and decodes the records of __transaction_state, which hold the state
// of each transactional ID, in Apache Kafka's format.
//
// Invariant: Parse decodes whatever Append encodes, and decodes Kafka's records as Kafka does.
//
// Read record.go. Sources: Kafka's TransactionLogKey.json and TransactionLogValue.json; KIP-98,
// KIP-890.
package record
