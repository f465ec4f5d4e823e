// Package tracking remembers which table each captured name referred to, and finds the changes of
// the catalog that leave no trace in the replication stream. It does no I/O.
//
// Each table's state is a source offset, so it commits atomically with the table's records, and a
// change is found in the same way whether it happens while the connector runs or while it is down.
//
// Read table.go first, then compare.go.
package tracking
