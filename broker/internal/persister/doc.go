// Package persister stores the state of share partitions. It runs the share coordinators, serves
// their APIs (keys 83 to 87), prunes __share_group_state, and is the client through which group
// coordinators and partition leaders reach the coordinator of a key.
//
//	Client.Write --+-- local coordinator ---------------------------+--> sharestate.Coordinator
//	               +-- remote --> dial.Channel --> API handler -----+
//
// The local path encodes nothing, and the remote one needs the ClusterAction permission. The client
// retries for share.coordinator.write.timeout.ms, after which the outcome is unknown. Requests can
// be retried and can overtake each other; package sharestate explains why that is safe.
//
// Invariant: pruning never deletes the last committed snapshot of a key that still exists.
//
// Read client.go, then routing.go and cleanup.go. Source: KIP-932.
package persister
