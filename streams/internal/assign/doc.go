// Package assign distributes tasks among the members of a group, and encodes the messages of a
// rebalance. The assignment is a pure function of the members' subscriptions. Read assign.go first.
//
// Every task is active on exactly one member. Assignments converge to a balance in which the
// members' task counts differ by at most 1, per subtopology and in total. A task never moves from a
// member that has its state to a member that does not: the destination first restores a warm-up
// replica, and then requests another rebalance (KIP-441).
package assign
