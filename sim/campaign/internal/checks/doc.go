// Package checks has the checks that accompany every run, whatever its workload. They observe the
// nodes and the clients, and must not change the state of a broker.
//
//	invariants.go, responses.go   the replication invariants, and the causes of transient errors
//	cause_*.go                    a fault behind every election, fencing and ISR shrink
//	degradation_*.go              the same for late responses, closed connections and rebalances
//	derived_*.go                  a broker's derived state, against its sources
//	obligation*.go                every timer fires and every automatic decision is made, on time
//	settings*.go                  the settings that a user may fix, and that they stay in force
//	transition_*.go               what a run reaches, for guided search
package checks
