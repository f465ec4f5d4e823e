// Package assign implements the server-side assignors of KIP-848, which compute a group's
// target assignment.
//
// Uniform, the default, gives every member about the same number of partitions and moves as few
// as possible. Range splits each topic into consecutive ranges, so a member subscribed to
// topics with equal partition counts gets the same partition numbers of each.
//
// An assignor is a deterministic, pure function from the members' subscriptions and current
// targets to new targets. It does not deal with epochs, current ownership or reconciliation.
//
// As in Apache Kafka 4.4, neither assignor is rack-aware. Racks are still part of the group's
// metadata hash, so moving a replica to another rack triggers a new assignment.
//
// Invariants, checked by property tests:
//
//   - Every partition of a subscribed topic is assigned to exactly one member, which subscribes
//     to that topic.
//   - With identical subscriptions, Uniform's partition counts differ by at most one. It moves
//     no partition unnecessarily.
//   - Range assigns identical ranges for topics with equal partition counts.
//
// Read set.go first, then uniform.go. Source: KIP-848, "Assignment Process".
package assign
