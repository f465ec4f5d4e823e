// Package transactions is a black-box checker for Kafka transactions. It takes a history of client
// requests and responses, and reports violations of atomicity, isolation, fencing and exactly-once
// processing.
//
// The simulator and the tests against real processes use the same checks. The package is
// deterministic, and shares its event, outcome and verdict types with jepsen/check.
//
// # Visibility under read_committed
//
//	epoch assigned       commit requested           response
//	  |---- sends records ---->|----------------------->|
//	  '----- none visible -----'----- all or none ------'--- OK: all
//	                                                         Failed: none, ever
//	                                                         Unknown: all or none
//
// A request without a response may still be in flight, so an Unknown transaction can commit much
// later, but never partially. A commit must have no effect if it is requested after another client
// received a later epoch for the same producer ID.
//
// # Requirements on a history
//
//   - Every record is unique, so that its hash identifies the transaction that wrote it.
//   - Transactions are listed in the order in which they began, and a client runs one at a time.
//   - Every partition is read to its end (Scan) after all clients have stopped.
//
// Read history.go first, then view.go and checks.go. See docs/internals/transactions.md.
package transactions
