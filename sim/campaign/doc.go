// Package campaign runs the broker in the simulator and checks what its clients observe.
//
// A run consists of one or more nodes, a set of clients and the faults that its seed enables. The
// clients record every request and response. When the faults have ended, every partition is read
// back, before and after a restart of all nodes. Package jepsen/check then checks the history.
// A workload, such as Transactions, restricts runs to one feature. A run's shape is the
// configuration that its seed selects. The world heals when the simulator ends all faults. Some
// runs then play one scripted Scenario.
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
//	shape       the configuration that a seed selects
//	harness     the world, nodes, actors, history and failure reporting
//	clients     producers, consumers, transactions, the scanner and the admin client
//	groups      consumer, share and streams groups
//	requests    malformed, unauthorized and generated requests
//	storage     corruption, several disks, Apache Kafka's directories and tiered storage
//	healing     lost, new and full brokers, and the controller's own moves
//	checks      the general checks that accompany every run
//	scenarios   scripted failures
//
// To add a workload, implement harness.Workload and add it in Run.addClients;
// internal/clients/txn_workload.go is an example. Read run.go and phases.go first. See
// docs/internals/simulation.md.
package campaign
