// Package broker assembles a Kafka broker from single-threaded shards. It runs unchanged in the
// simulator and on a real machine; to embed a real broker, use package node.
//
// Boot creates a Shard, which owns some connections and some partitions. The Shard connects the
// components of the folders controller and replica with those below. It dispatches requests to
// them, applies metadata updates to them in order, and starts and stops them.
//
// The APIs are served in internal/api:
//
//	produce       Produce
//	fetch         Fetch, ListOffsets and OffsetForLeaderEpoch
//	metadata      Metadata
//	groups        groups and their offsets
//	transactions  transactions
//	share         the delivery of records to share groups
//	admin         configs, ACLs, quotas, credentials and the deletion of records
//
// The other components are in internal too:
//
//	session       listeners, connections, authentication and backpressure
//	authorize     the ACL checks of each API, and the audit log
//	quotas, gate  limits on clients, and on the memory of work in progress
//	kraft         runs the metadata log, the active controller, and a broker's heartbeats
//	membership    finds the cluster that a node belongs to
//	dial          connections to other nodes
//	coordination  routes groups and transactions to their coordinators
//	persister     stores the state of share partitions
//	logdirs       describes the disks, and moves replicas between them
//	timekeeper    checks the system clock against other nodes
//
// Two are importable, because tests elsewhere use them:
//
//	coordinators  runs a state machine of core/coordinator on its log
//	fetchsession  incremental fetch sessions
//
// A file that serves one API is named after its key, as in 18_api_versions.go.
//
// A shard never waits outside a task, and never modifies another shard's memory except through a
// message sent there. Shards share read-only data such as metadata images. A shard exposes an image
// only after opening the partitions that the image assigns to it.
//
// Read shard.go, boot.go, dispatch.go and apply_image.go, and see docs/internals/architecture.md.
package broker
