// Package steptest has no code of its own. Its tests enumerate what can happen to whole simulated
// nodes.
//
// Those in steps_test.go interrupt multi-step work at every step, and compare what clients then
// read with a model. The orders files enumerate the orders of messages: of frames between the nodes
// of a cluster (orders_cluster_test.go), and of mailbox messages between two shards
// (orders_shards_test.go).
//
// To cover new work, add it to the list in actions_test.go. The quick suite takes a sample, and
// LONG_TESTS=1 go test -v prints the counts of the full search. Three leftovers are allowed: a
// -stray directory after a restart, a temporary file whose removal has failed, and the descriptor
// of a journal file that is being created or recycled at shutdown.
//
// Read steps_test.go first. Package dev/testkit/enumerate explains the method.
package steptest
