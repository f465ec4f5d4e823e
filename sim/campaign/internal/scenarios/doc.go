// Package scenarios contains scripted failures that random faults rarely produce, such as a leader
// change at a critical moment, a replaced disk or a crash during a vote.
//
// Each scenario has its own file, and a row in package campaign's scenario_table.go, which says
// what it needs and which kinds of faults it injects. A run plays at most one, on a healthy
// cluster. The scenario must leave the cluster healthy for the general checks.
//
// A scenario's faults are counted under the nearest kind, such as disk.bit-rot for a lost disk.
// They are not decisions, so shrinking and swarm testing keep them.
package scenarios
