// Package scenarios contains scripted failures that random faults rarely produce, such as a leader
// change at a critical moment, a replaced disk or a crash during a vote.
//
// Each scenario has its own file and decides from the seed whether to run. Most run after the
// random faults have ended, and must leave the cluster healthy for the next one. Package campaign
// sets their order in phases.go.
package scenarios
