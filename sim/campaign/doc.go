// Package campaign runs the broker in the simulator and checks what its clients observe.
//
// A run consists of one or more nodes, a set of clients and the faults that its seed enables. The
// clients record every request and response. When the faults have ended, scripted scenarios run,
// all nodes restart and every partition is read back. Package jepsen/check then checks the history.
// A workload, such as Transactions, restricts runs to one feature. A run's shape is the
// configuration that its seed selects. The world heals when the simulator ends all faults.
//
// A run fails if a guarantee is violated, a program panics, a resource leaks or a healthy broker
// does not respond. It is undecided, which is not a pass, if the history is inconclusive. Where a
// fault makes data loss legal, the broker must report the loss and must never return wrong data.
//
// Only the seed and the list of decisions may determine a run: no real clock, and no state from an
// earlier run. Runs on different goroutines share nothing.
//
// This package only composes the packages in internal/:
//
//	shape, crashpoints            the configuration that a seed selects
//	history, coverage, reserved   the recorded operations, expected topics and coverage sites
//	rpc, metadatalog              request builders, error classes, offline metadata edits
//	harness                       world, nodes, actors and failure reporting
//	inspection                    continuous checks of the nodes' state, errors and settings
//	causes                        a fault behind every election, fencing and ISR shrink
//	transitions                   what a run reaches, for guided search
//	degradation                   causes of late responses, closed connections and rebalances
//	clients, admin                producers, consumers, the scanner and the admin client
//	consumergroups, txn, takeover workloads with their own state and checks
//	queues                        share groups
//	streamsgroups                 streams groups
//	badinput, groupfuzz           invalid and unusual requests
//	requests                      generated requests of every API, in runs of their own
//	modelcheck, quotas, security  clients that check each response as it arrives
//	scenarios, corruption         scripted failures
//	lostwrites                    a disk that loses and misdirects writes
//	healing                       lost, new and full brokers, and the controller's own moves
//	tiered                        the bucket of tiered storage, against the replicas
//	timeliness, truncation        deadlines on idle brokers; log truncation under disk faults
//	cleanup                       everything that should expire or be deleted eventually is
//
// To add a workload, implement harness.Workload in a new package and add it in Run.addClients;
// internal/txn/workload.go is an example. Read run.go and phases.go first. See
// docs/internals/simulation.md.
package campaign
