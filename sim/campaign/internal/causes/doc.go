// Package causes requires an injected fault or an operator's action behind every degradation of a
// cluster. Clients retry, so their history does not show a needless election or ISR shrink.
//
// The package only observes: it reads the nodes' state after each turn, and the faults from
// sim/internal/disturbance.
package causes
