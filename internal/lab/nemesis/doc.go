// Package nemesis injects faults into a bridge's cluster and the applications that use it.
//
// A Fault is a line of text, such as "kill app before commit for 1s". Tests write such lines, and
// the seed draws them. The faults of a run can therefore be printed, shortened and replayed.
//
// Drawn faults are aimed at requests, because a crash at a random time seldom falls between two
// steps of an application. They affect one broker at a time for a few seconds, so clients survive
// them with their default timeouts.
//
// Every method of Nemesis requires the cluster's lock. Read fault.go first, then nemesis.go.
package nemesis
