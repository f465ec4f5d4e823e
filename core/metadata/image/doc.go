// Package image holds the cluster metadata at one offset of the metadata log: brokers, topics,
// partitions, configurations and features.
//
// An Image is immutable. A Delta starts from an Image, applies the records that follow and
// produces the next Image, while readers can continue to use the old one. The two share all
// unchanged data, so the cost of an update depends on the size of the change, even in a cluster
// with 10,000 topics.
//
//	records ---> Delta.Apply ---> Delta.Finish ---> Image, Changes
//	                ^                                 |
//	                +------- image.Begin() <----------+
//
// All changes go through Apply. The active controller, a broker replaying the log and a node
// loading a snapshot therefore build the same image with the same code.
//
// # Invariants
//
//   - Topic names and IDs are unique; Topic(name) and TopicByID(id) return the same pointer.
//   - A topic's partitions are numbered from 0 to count-1 without gaps.
//   - Iteration is ordered: topics by name or ID, brokers by ID, resources by type and name,
//     keys by name.
//   - Loading an image's records produces an equal image.
//
// The package performs no I/O and enforces no policy: package controller validates a request
// before it creates records.
//
// Read image.go first, then delta.go; internal/tree is the underlying container. See
// docs/internals/architecture.md. Sources: KIP-500, KIP-631.
package image
