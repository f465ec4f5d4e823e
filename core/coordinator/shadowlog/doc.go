// Package shadowlog keeps a copy of a coordinator's log in memory, so that tests and the simulator
// can load a second state machine from it after any decision. Production does not use it.
//
// The copy holds encoded records, so a reload also checks their formats. Its compaction is a model
// that shares no code with the log cleaner. See docs/internals/simulation.md.
package shadowlog
