// Package controller makes the decisions that change the cluster's metadata. The election of a
// partition's leader is one of them; see partition_change.go. Its folders replicate the decisions:
//
//	raft      elects the active controller and commits records: KRaft as a pure state machine
//	quorum    runs raft on the network and the disk
//	snapshot  snapshots of the metadata log
//	lineage   tells two histories of a metadata log apart
//
// Others have what the active controller does by itself:
//
//	healer    moves replicas away from lost brokers and full disks
//	ledger    the healer's state in the metadata log
//	janitor   claims and cleans the bucket of tiered storage
//
// # Decisions
//
// Each request is handled by a decision function of the form
//
//	func CreateTopics(v View, caller, request) (records, response)
//
// It reads a View (the metadata image and the configuration) and returns the records to append and
// the response to send once they are committed. It has no side effects: state changes only when
// image.Delta.Apply applies the records. A failed or validate-only request produces no records. The
// records of one request must be committed atomically. Decisions returns the table of these
// functions. They need no state from the broker that received the request, so any broker can
// forward it.
//
// The caller must process requests serially, each against an image that includes all earlier
// records, committed or not. Otherwise two requests could create the same topic. Responses are
// held until the records are committed.
//
// Error codes and messages follow Kafka 4.4. Responses of Kafka to the same requests are recorded
// in testdata. Differences are noted in the file concerned.
//
// The package performs no I/O and reads no clock. The caller supplies random numbers.
//
// Read view.go, decisions.go and create_topics.go first. See docs/internals/architecture.md.
// Sources: KIP-500, KIP-631.
package controller
