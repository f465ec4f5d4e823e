// Package assign distributes tasks among the members of a group, and encodes the messages of a
// rebalance. The assignment is a pure function of the members' subscriptions. Read assign.go first,
// then distribute.go.
//
// A task is active on at most one member. Among members of one version, assignments converge to a
// balance in which the task counts differ by at most 1, per subtopology and in total. A task never
// moves from a member that has its state to a member that does not: the destination first restores
// a warm-up replica, and then requests another rebalance (KIP-441).
//
// Members may run different versions of a topology. Tasks are then matched by the topics that they
// use, and move only to members that have the latest version of their subtopology.
//
// Members keep running their tasks during a rebalance, so a task moves in two rebalances (KIP-429).
// While a member reports that it runs a task, no other member receives a task that shares a source
// or changelog partition with it. Members rely on this to commit before they know their assignment.
//
// Release 0.3 lacks these rules, and is rejected. Releases 0.4 and 0.5 cannot be: their messages
// equal those of release 0.6, for 0.4 with Config.ArrivalOrder.
package assign
