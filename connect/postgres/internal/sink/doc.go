// Package sink writes records to PostgreSQL tables.
//
// Each batch is one transaction: a compare-and-set of the offsets, then one prepared statement per
// record, pipelined and in order. A batch that fails because of its data is bisected to isolate the
// bad record. Names reach SQL only as quoted identifiers, and row values only as parameters.
//
// Read sink.go first. change.go interprets a record, route.go chooses its table, history.go,
// evolve.go, lag.go and reuse.go follow migrations, and writer.go turns it into a statement.
// resume.go and audit.go detect a restored database and a lost table, and ancestry.go follows a
// restored topic. waiting.go, retry.go and joint.go handle the rows that arrive before a constraint
// allows them. truncate.go and truncation.go apply truncates. gaps.go and toast.go detect a copy
// that lacks rows, which status.go reports. The files value_*.go convert values to text, and choose
// the types of new columns.
package sink
