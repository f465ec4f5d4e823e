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
// Read bench.go first, then records.go or cluster_run.go. Each command's help describes its load,
// and docs/reference/measurements.md has our results. The rest of this comment explains the output
// of the commands that start nodes.
//
// # All benchmarks
//
// Nodes have default settings, except that most commands shorten log.segment.delete.delay.ms to
// free the disk between rounds. They inherit the environment with any settings in it. A load runs
// for a quarter of --time before it is measured, and a --time below a few seconds is unreliable.
// CPU time is that of all nodes, and a GiB counts once for all its replicas. A row whose "full isr"
// is false is invalid. Profiling costs CPU time and forces garbage collections, so take figures
// from a run without --profile.
//
// Apache Kafka acknowledges writes before it flushes them. For equal durability, either Kafka needs
// log.flush.interval.messages=1, or Odradek needs flush.policy=background.
//
// To detect a regression, compare with another build. bulk and latency also accept --nodes 1.
//
//	odradek bench bulk --baseline ./other-odradek
//
// # idle, partitions and bulk
//
//   - The latency of idle includes the client's timer delay, and "p50 ratio" is relative to the
//     first row. Up to 40,000 idle partitions added no CPU time or latency beyond the noise.
//   - An idle single node has about 60 MiB resident, of which 47 MiB are mapped files.
//   - In partitions, "create ms" ends when every node reports full ISRs and every leader responds.
//   - In partitions, "elections" and "fencings" count until the kill. The logs are rate-limited,
//     which can lower a large count of fencings. The restart has a warm page cache.
//   - The disk's limit in bulk is the faster of the rows "disk" and "disk direct". It does not
//     apply to small requests, which "requests per second" compares.
//
// # replay
//
// The consumer can limit the throughput, so compare brokers by "cpu seconds per gib". The host of a
// virtual machine may still cache evicted data, and the node that reads from the disk first in a
// round has used up to 1.7 times the CPU time of an identical one. The scrub's first pass distorts
// a --bytes below a few hundred MiB.
//
// # latency and mixed
//
//   - latency sends without waiting for earlier responses, and measures from the send. Its CPU time
//     includes background work. Apache Kafka's latency needs a --warm-up of 4 minutes to settle.
//   - A disk stall counts once per writer in the row "disk" of latency, but delays every request
//     that a broker receives meanwhile. "requests per second" is the worst of all rounds.
//   - The tools of mixed truncate percentiles to whole milliseconds, and kafka-e2e-latency includes
//     its JVM's warm-up. A tool that finishes early is restarted, which leaves a gap in the load.
//     The tools share the CPUs with the nodes, and without --replay-rate the replay saturates them.
//
// # traffic
//
//   - "limit" is the CPU time to decompress each batch once, and to seal or open each byte as often
//     as the nodes send or receive it. It excludes network and disk I/O.
//   - "batch" is the mean stored size. A slower broker receives larger batches, which cost less per
//     GiB.
//   - "compiler percent" is the share of a JVM's compiler threads. If it is high, raise --warm-up.
//   - "background" is what the first broker used above idle during the others' turns, and is part
//     of the median. The others are paused instead, so two builds of Odradek compare in favour of
//     --against or --baseline.
//   - A row whose "enough files" is false also measures how Odradek closes and reopens segments.
//   - "deferred" is the cost of a clean shutdown after the row, and is not part of the median.
//     Writeback by kernel threads counts for neither broker.
//   - The clients share the CPUs with the nodes, and often limit "mib per second".
//   - The controller listener is plaintext, even in the TLS rows.
//
// # tiered
//
// The node shares the CPUs and the disk with the consumer, the proxy and SeaweedFS. The baseline of
// the cold read runs no consumer, so its ratio is low on saturated CPUs. A --bytes below about 128
// MiB fills neither the read-ahead nor the download buffers, which distorts the ratios of the read
// and of memory. The latency is valid only if "upload mib per second" is near --fill. The
// downloads include read-ahead that the consumer did not use, and are at least one batch each.
//
// # growth
//
//   - Costs refer to the size 10N, and a "cpu ratio" of 10 is linear. CPU time includes serving the
//     unrelated client, which lowers the ratio of a row that mostly waits; raise --scale for that.
//   - Unless "result" is ok, the figures are partial, and "size" may be N. With --json, detail has
//     the step and its error.
//   - "peak memory" is the anonymous resident memory of the larger node. Without --memory-limit, it
//     includes garbage that a node with a limit would collect sooner. The restart has a warm page
//     cache.
//   - "wait ms" is the longest wait at either size. It is one event, so it varies more between runs
//     than the other figures.
//   - "missed" names the targets that a row misses: a wait below 100 ms, ratios of at most 12, no
//     fencing, and completion. Only the last affects the exit status.
//   - With --json, waitStep and the waits by request show where a wait arose. If only Produce
//     waited, suspect the disk. If probeDelayMs is near the wait, the machine was too busy.
//   - Rows with many partitions also measure the file system, unless --dir is /dev/shm. The largest
//     rows need a limit of 20,000 open files. Logs that create their files at the first write raise
//     the ratio of the step "write".
//   - A --scale below 1 also shrinks the large quantities that are equal at both sizes.
//   - Apache Kafka's JVMs are new and compile during the steps, so its ratios are meaningless.
//     Its rows omit the scrapes of /metrics.
//
// Each row has one dimension and one replica per partition. No row covers replication,
// reassignment, tiered storage, client telemetry, or the expiry of offsets and transactional IDs.
package bench
