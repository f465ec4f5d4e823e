// Package budget counts the memory of the state that clients accumulate on a shard, and decides
// whether more may be added. It evicts nothing: the owner of the state defines what a rejection
// means for the client.
//
// No share is reserved. A kind of state may grow only while it is below a multiple of the memory
// that is still free, and the same rule applies among the owners of one kind. The largest consumer
// is therefore rejected first, while memory remains for the others. Source: Choudhury and Hahne,
// "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", 1998.
//
// Sizes are estimates from counts and lengths, so decisions are deterministic. State that is
// recovered or replicated is counted but never rejected, and can exceed the limit.
//
// Read budget.go first. journal.go is independent of it, and divides a volume among journals.
package budget
