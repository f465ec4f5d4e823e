// Package broker assembles a Kafka broker from single-threaded shards. It runs unchanged in the
// simulator and on a real machine; to embed a real broker, use package node.
//
// Boot creates a Shard, which owns some connections and some partitions. The Shard connects the
// components in broker/internal, dispatches requests to them, applies metadata updates to them in
// order, and starts and stops them:
//
//	connections  session, access, quotas, dial
//	APIs         produce, fetch, groups, transactions, admin, coordination
//	queues       share, persister
//	data         partitions, replication, storage
//	metadata     cluster, membership, snapshot
//
// A file that serves one API is named after its key, as in 18_api_versions.go.
//
// A shard never waits outside a task, and never modifies another shard's memory except through a
// message sent there. Shards share read-only data such as metadata images. A shard exposes an image
// only after opening the partitions that the image assigns to it.
//
// Read shard.go, boot.go, dispatch.go and apply_image.go, and see docs/internals/architecture.md.
package broker
