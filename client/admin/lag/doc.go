// Package lag measures how far groups of any type are behind, in records and in time, and finds
// the groups that read a topic.
//
// It is made for polling: every step is limited in time and in the data that it fetches, and a
// broker that fails affects only its own groups and partitions. A value that could not be measured
// is never reported as 0.
//
// Read lag.go first.
package lag
