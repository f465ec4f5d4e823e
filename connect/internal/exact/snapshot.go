package exact

// Snapshot is the header of the first row of a requested snapshot of a whole table. If the table is
// empty, a truncate event has it instead. Its value is empty.
const Snapshot = "__odradek.snapshot"
