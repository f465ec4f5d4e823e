// Package window implements windowed aggregations and stream-stream joins over
// encoded keys and values. Times are Unix milliseconds.
//
// An operator keeps all of its state in one store, including its observed time and its watermarks,
// so rolling back or restoring the store also rolls back or restores the operator. It deletes
// expired entries itself, by event time. The changelog must be compacted without a retention limit:
// time-based retention uses the broker's clock, and could delete windows that are still open in
// event time.
//
// The first byte of a store key selects a key space:
//
//	m                          progress
//	g                          join: its grace, and what earlier graces have closed
//	c space                    the key at which expiry of a space resumes
//	t start key                hopping: aggregate; sliding: index entry
//	t end start key            session: index entry
//	k length key start         sliding: aggregate
//	k length key end start     session: aggregate, except for the newest
//	n key                      session: the key's newest session
//	l segment key              join: list of left records (r: right records)
//	p time side key            join: list of unmatched records
//	o list-key number          join: a full chunk of a list
//
// Only sliding windows and out-of-order session records need a range scan per record. Emission and
// expiry start their scans at a watermark, which skips the deleted keys.
//
// Read aggregation.go or join.go first. The typed_*.go files connect them to a task.
package window
