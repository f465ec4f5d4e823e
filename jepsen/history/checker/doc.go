// Package checker decides whether a history is that of a linearizable log. Unlike jepsen/check, it
// accepts repeated values, transactions, offset gaps and logs that do not start at 0.
//
// # Method
//
//  1. load.go pairs invocations with completions, and splits the operations by partition.
//  2. place.go reconstructs each log from acknowledgements and reads. A send with an unknown
//     outcome took effect if it was read, and is otherwise left out. guess.go chooses among
//     several such sends of one value.
//  3. claims.go turns each append and read into a claim about the end of the log. removal.go and
//     stable.go determine what a read may omit.
//  4. contents.go, order.go and transactions.go name the anomalies, without a search. dense.go adds
//     the checks of jepsen/check where its requirements hold.
//  5. Porcupine searches every partition without an anomaly (search.go), and the counterexample of
//     each reported anomaly (counterexample.go), with the sequential log in model.go.
//
// A history passes only if steps 4 and 5 both accept it, and every acknowledged record is accounted
// for. Unless the context expires, the report depends only on the history.
//
// # Kafka's exceptions
//
//   - Each partition is linearized on its own, because a transaction does not appear in all
//     partitions at one instant. One that both commits and aborts makes the history undecided.
//   - A read_committed scan may stop only where a transaction can be open.
//   - Retention or a deletion does not explain a skipped record that a later read finds, unless the
//     topic is stale.
//   - Kafka accepts any sequence number from a producer whose state has expired, so a gap is legal.
//     In a stale topic, so is a second copy of an idempotent batch after the first was deleted.
//   - Brokers learn of a topic's deletion asynchronously, so operations on its ID may succeed.
//
// Read check.go first. See docs/lab/histories.md.
package checker
