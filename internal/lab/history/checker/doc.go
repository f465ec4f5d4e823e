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
// Read check.go first. See docs/lab/histories.md.
package checker
