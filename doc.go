// Package odradek has no code. It lists the packages that are meant for other programs. The broker
// is the command odradek/cmd/odradekd, and odradek/cmd/odradek adds its tools. The manual starts at
// docs/README.md.
//
// # Embedding
//
//   - [odradek/node] runs a node inside a Go program.
//   - [odradek/node/nodetest] starts a node or a cluster for a test.
//
// # Testing applications
//
//   - [odradek/sim/simtest] tests a Kafka application under simulated faults, on virtual time.
//   - [odradek/sim/simtest/registrytest] adds a schema registry to such a test.
//
// # Stream processing
//
//   - [odradek/streams] builds and runs topologies, exactly once by default.
//   - [odradek/streams/schemas] has codecs for Avro, Protobuf and JSON Schema with a registry.
//   - [odradek/streams/state] defines the backend of state stores, and has one in memory.
//   - [odradek/streams/pebblestore] keeps state stores on disk.
//   - [odradek/streams/streamstest] tests a topology, synchronously or under simulated faults.
//
// # Connectors
//
//   - [odradek/connect] defines sources, sinks and their settings.
//   - [odradek/connect/data] is the data model: values with optional schemas.
//   - [odradek/connect/worker] runs connectors and serves the REST API.
//   - [odradek/connect/file] follows log files, and appends records to a file.
//   - [odradek/connect/httpsink] sends records to an HTTP endpoint.
//   - [odradek/connect/mirror] copies topics and group offsets from another cluster.
//   - [odradek/connect/postgres] captures changes from PostgreSQL, and writes to its tables.
//   - [odradek/connect/s3] archives topics in an S3-compatible store.
//
// # Experiments with the protocol
//
//   - [odradek/lab/protocols] defines a variant of the replication protocol.
//   - [odradek/core/variant] declares the rules that a variant can replace, and their inputs.
//   - [odradek/cmd/labcmd] plays and sweeps scenarios with a program's own variants.
//
// # Other packages
//
// Only the packages above stay compatible between releases. The others can change at any time.
//
// # Folders
//
// A folder imports only those above it, and its doc.go maps its packages.
//
//	core        what the broker's parts share: Kafka's types, the event loop, the log, coordinators
//	controller  the cluster's metadata: decisions such as leader elections, and their quorum
//	replica     the partitions' data: hosting, replication, truncation and tiering
//	broker      assembles a shard, and serves the APIs
//	netio       the real network
//	diskio      the real disk
//	client      what Kafka clients share, and the administrative operations
//	node        a broker on the real network and disk
//	schema      schema formats and the registry
//	streams     stream processing
//	connect     connectors
//	jepsen      checks the histories of clients, and tests real processes
//	sim         the simulated world, its faults and its campaigns
//	lab         scenarios, experiments, the playground and the course
//	cmd         the programs
//	dev         the development tools
package odradek
