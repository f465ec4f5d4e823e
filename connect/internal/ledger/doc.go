// Package ledger lets a source task continue after a restore, which brings its offsets and each of
// its output partitions back to a different time.
//
// With every commit, a task records where its records end in each partition. At intervals it also
// stores a checkpoint: a copy of its offsets and of those ends, which compaction does not remove.
// After a restore, it goes back to the latest position whose records all partitions have:
//
//	             checkpoint        offsets
//	partition 0  a b | c e g         |          c, e, g and d are survivors
//	partition 1      | d (f h lost)  |          the source repeats c to h, and writes f and h
//
// A survivor is a record of the task, by its producer ID, after that position. The task first
// verifies without writing that the source repeats all survivors and the lost records. It then
// writes all but the survivors. Until it has passed them it commits no offsets, so an interrupted
// repair starts again from the same position, with more survivors.
//
// A topic that is restored by name and a recovered partition are treated in the same way.
//
// The notes are written with or without a store. They cost each commit one round trip, one record,
// and another for each topic that it writes to. Compaction keeps 15 records per task, 13 of which
// are checkpoints, and one for each topic that the task has ever written, until the offsets are
// altered or reset. Offsets that exceed about 380 KB when compressed get no checkpoint.
// The notes of a commit take about 300 bytes.
//
// The package is deterministic. Read records.go first, then ledger.go, open.go and rewind.go.
package ledger
