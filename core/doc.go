// Package core has no code. Its folders hold what the controller, the replicas and the broker
// share. All of it is deterministic, and reaches the world only through core/env.
//
// Kafka's types and messages:
//
//	kafka           offsets, epochs, IDs and error codes, and the glossary
//	batch           record batches and their compression
//	wire            requests and responses, and the versions that are served
//	protocol/       Odradek's extensions of the protocol, which tools share
//
// The event loop and the world that it sees:
//
//	task            sequential code on a single-threaded event loop
//	env             the interfaces of the clock, the network, disks and object stores
//	shard           what the components of one event loop share
//	peer            the client for requests to other nodes
//	variant         the decisions of the protocol that an experiment may replace
//
// Records on disk and in a bucket:
//
//	log             a partition's segments, indexes and producer state, and their recovery
//	journal         a shard's write-ahead log, with group commit
//	compact         which records a compaction retains
//	remote          the objects of tiered storage
//	nodefile        the small files of a node's own state
//	internal/fileio file operations on top of env.Disk
//
// State machines and rules, without I/O:
//
//	metadata/       metadata records, the image that they build, and the settings
//	coordinator     consumer, share and streams groups, offsets and transactions
//	sharepartition  the delivery of a partition's records to a share group
//	placement       which brokers and disks hold the replicas
//	acl, sasl       authorization and authentication
//	quota           throttling
//	telemetry       which metrics a client pushes
//
// Utilities:
//
//	assert          invariants, which are checked in production too
//	order           containers with a deterministic iteration order
//	pattern         the regular expressions of clients, with a size limit
//	stats           the counters behind a node's metrics
//	base/           code that imports nothing else of this module
//
// A package belongs here only if several folders need it.
package core
