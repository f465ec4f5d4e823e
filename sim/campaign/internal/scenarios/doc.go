// Package scenarios contains scripted failures that random faults rarely produce, such as a leader
// change at a critical moment, a replaced disk or a crash during a vote.
//
// Each scenario has its own file and decides from the seed whether to run. Most run after the
// random faults have ended, and must leave the cluster healthy for the next one. Package campaign
// sets their order in phases.go.
//
// A scenario declares its kinds of faults with harness.Run.WithFaults, and is skipped if one of
// them is disabled, or if it conflicts with a fixed setting. Its faults are counted under the
// nearest kind, such as disk.bit-rot for a lost disk. They are not decisions, so shrinking and
// swarm testing keep them.
package scenarios
