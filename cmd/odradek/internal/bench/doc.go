// Package bench implements `odradek bench`: load generators that measure the throughput and latency
// of any Kafka-compatible broker.
//
//	cluster*.go   the commands that start their own node processes, which need Linux: idle,
//	              partitions, bulk, distance, replay, latency, mixed, traffic and tiered
//	growth*.go    `bench growth`, which also starts its own nodes
//	raw_*.go      load over raw connections, which costs less CPU than a client library
//	bare_*.go     the CPU time of codecs and ciphers without a broker
//	the others    the commands that connect to a running broker, such as records.go
//
// A command that starts nodes never connects to any other broker. It kills its nodes and deletes
// their data, also when it fails or is interrupted.
//
// Read bench.go first, then records.go or cluster_run.go. The methods are described in
// docs/operate/benchmarks.md.
package bench
