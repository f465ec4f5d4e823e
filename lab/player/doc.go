// Package player runs scenarios on the production broker in the simulator.
//
// Play runs a file. A Session runs one and then accepts further lines. A run depends only on its
// text, its overrides and its seed, so playing a session's file repeats the session exactly, and
// inspecting or recording a run never changes it. Separate runs may be concurrent.
//
// The parts of a run are in the subpackages: stage has the machines, the messages and the faults,
// clients the producers and consumers, and observe the cluster's state.
//
// Package invariants checks every run with several nodes. corrupt exempts its partition, and wipe
// exempts those that have no other ISR or ELR member. The checks end, with a note, once half of the
// voters have been wiped.
//
// Read session.go, then run.go.
package player
