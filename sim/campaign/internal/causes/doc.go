// Package causes requires an injected fault or an operator's action behind every degradation of a
// cluster. Clients retry, so their history does not show a needless election or ISR shrink.
//
//	isr-shrink-has-cause       partitions.go, lag.go
//	election-has-cause         partitions.go (partition leaders), quorum.go (the quorum leader)
//	fencing-has-cause          fencing.go
//	re-replication-has-cause   logs.go
//
// One degradation may cause another: a fenced broker leaves its ISRs, and only the fencing needs a
// fault. timeout.go decides whether faults have lasted long enough to matter.
//
// The package only observes: it reads the nodes' state after each turn, and the faults from
// sim/internal/disturbance.
package causes
