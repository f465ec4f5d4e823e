// Package history records the events of a consumer group's members and checks them: every record
// must be consumed, no committed record may be consumed again, and committed offsets must never
// decrease.
//
// The members are separate processes that use different client libraries. Each prints one line per
// event:
//
//	1770000000123 assigned 4
//	1770000000124 consumed 4 17 value-of-the-record
//	1770000000130 committed 4 18
//	1770000000140 revoked 4
//
// The fields are the time in milliseconds, the kind, the partition and the offset. Times are
// comparable because all members run on one machine. A commit is printed after its response
// arrives, and names the next offset to consume. Some clients do not print their assignments or
// commits, so the history also contains the committed offsets that an observer polls from the
// coordinator.
//
// A member may print an event some time after it happened, and that delay must never cause a
// reported violation. The lines of one member are in order. Across members, the rules compare two
// times only where the protocol guarantees that one member's response precedes the other's request.
//
// Read event.go first, then rules.go.
package history
