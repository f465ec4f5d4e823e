// Package degradation requires a cause for everything that clients have to retry or wait for: late
// and missing responses, closed connections and group rebalances.
//
// Retries hide these from the history. So the package watches every connection of every actor, and
// compares each degradation with what the client did and with the faults that were injected into
// the nodes and links involved (sim/internal/disturbance). It does so while faults are active too.
// It only observes, and never changes a run.
//
// Start with connection.go. scope.go lists what each request involves, and delay.go how much delay
// a fault explains. group.go attributes rebalances. See docs/reference/simulation-rules.md.
package degradation
