// Package groups is a black-box checker for consumer groups. It takes a history of the members'
// requests and responses, and reports violations of the guarantees on partition ownership, epochs
// and committed offsets.
//
// The simulator and the tests against real processes use the same invariants. The package shares
// its event, outcome and verdict types with jepsen/check, and is equally deterministic.
//
// # Partition ownership
//
// A member may believe that it owns a partition after its session has expired. That is normal, and
// reporting it would be a false positive. The checker uses a narrower interval:
//
//	assigned          last successful heartbeat is sent         revoked
//	  |----------------------------->|                             |
//	  '---- certainly the owner -----'..... possibly the owner ....'
//
// A successful heartbeat confirms the assignment of its generation or member epoch up to the time
// at which it was sent: the coordinator processed it later, and a removed member returns only by
// rejoining. All invariants about members use these intervals.
//
// In the classic protocol, a generation is not persisted until SyncGroup, so a coordinator crash
// can undo it. Only SyncGroup responses therefore count as evidence, not JoinGroup responses.
//
// # Committed offsets
//
// A group's committed offset for a partition is modelled as a register. Every commit has unique
// metadata, so a fetch identifies the commit that it saw, and checking linearizability needs no
// search (register.go). Unless its error rules out an effect, a commit may apply at any later
// time, even after the client has timed out. RunSearched cross-checks the result with Porcupine.
//
// Read history.go first, then view.go and invariants.go. See docs/internals/simulation.md.
package groups
