// Package timer tracks a coordinator's deadlines, such as session and rebalance timeouts, and
// reports which have expired. It reads no clock.
//
// Every heartbeat extends a session, so extensions are far more common than expirations.
// Extending a Timer therefore only records the new deadline; its heap entry is repositioned
// when it reaches the top. An extension costs O(1), and removing the top entry O(log n).
//
// Invariants: an active Timer has a heap entry no later than its deadline. Only the entry that
// the Timer refers to is valid; any others are stale.
//
// Read timer.go first.
package timer
