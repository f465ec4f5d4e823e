// Package assign distributes tasks among the members of a group, and encodes what the members
// exchange in a rebalance. It is a pure function of what they report. Read assign.go first.
//
// Every task is active on exactly one member. The assignment converges to a balanced one, in which
// the members' task counts differ by at most 1, per subtopology and in total. A task never leaves a
// member that has its state for one that lacks it: the destination first restores a warm-up
// replica, and then requests another rebalance (KIP-441).
package assign
