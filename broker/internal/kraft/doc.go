// Package kraft runs the KRaft side of a node: the metadata log and its snapshots, the active
// controller, broker registration and heartbeats, voter changes, and request forwarding.
//
// Shard 0 keeps three views of the metadata apart:
//
//	metadataLog       the records of __cluster_metadata, and how many are committed
//	metadataLoader    the image of the committed records, published to every shard
//	activeController  the image of all proposed records, used only for the next decision
//
// Package controller makes the decisions and package quorum replicates them. A client gets its
// response after every shard has applied the change. Read manager.go, startup.go and
// active_controller.go.
package kraft
