// Package disturbance records what the simulator has done to each node and link, and when.
//
// The process, network and disk models write to the Ledger at the point where a fault takes effect.
// Random faults and scripted scenarios are therefore recorded alike. Checkers read it to decide
// whether an injected fault explains a degradation, such as an ISR shrink or a late response:
//
//	found := w.Trace().Disturbances.During(from, to, disturbance.All,
//		disturbance.Node(a), disturbance.Node(b), disturbance.Link(a, b))
//	explained := found.Has(disturbance.Failures) || found.Duration() >= timeout/2
//
// Recording draws no randomness and schedules no events, so it does not change a run.
package disturbance
