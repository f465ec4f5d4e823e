// Package history reads and writes histories: what the clients of a log requested and observed, in
// real-time order, and the faults that were injected meanwhile.
//
// A history is a sequence of [Event] values, stored as JSON Lines. The format is versioned, and
// users write it too; docs/reference/history-format.md defines it. Package checker checks a
// history, and `odradek jepsen check` converts those of Jepsen and Maelstrom.
//
// Read event.go first.
package history
