// Package sticky computes the target assignment of a streams group.
//
// Every task gets one active owner, and the members' active task counts differ by at most one. A
// stateful task also gets standbys, if there are enough other processes: a process never has two
// copies of a task. Within these rules a task goes where its state already is.
//
// The time is O(n log n) in the number of task copies and members. Source: KIP-1071.
package sticky
