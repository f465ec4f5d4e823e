// Package queues checks the history of a share group (KIP-932) on one partition: deliveries,
// acknowledgements, start offsets and dead letters.
//
// The checker must never flag a legal history, so the rules allow for these cases:
//
//   - An acknowledgement without a definite response may take effect at any later time, or never.
//   - A fetch without a response may have acquired any record once.
//   - A lock lasts at least its duration from when the fetch or renewal was sent, unless its share
//     session ends or the leader loses its in-memory state.
//   - An acknowledgement below the start offset succeeds without any effect, so two members can
//     both have a confirmed accept of one record.
//   - Acquisitions are not stored. A leader that does not know that it has been replaced can
//     therefore deliver a record that a member has already accepted at the new leader.
//
// Read history.go first, then rules.go. See docs/internals/simulation.md.
package queues
