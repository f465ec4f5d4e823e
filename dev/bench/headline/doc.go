// Command headline regenerates the table and the chart at the top of
// docs/reference/measurements.md. It runs in the root of a checkout, and needs Linux, Java and the
// jars of Apache Kafka:
//
//	CLASSPATH='/opt/kafka/libs/*' make headline
//
// It runs `odradek bench` against Kafka, and stores the output of each benchmark in
// docs/reference/headline.json. The table and the chart depend only on that file, and show every
// figure that has a result, whichever broker wins.
//
// The target has these options. A benchmark that fails or is interrupted keeps the previous results
// of its unfinished rows.
//
//	make headline DIR=/mnt/data    # store the nodes' data there; it must not be in memory
//	make headline ROWS=gzip,bulk   # only these results; benchmarks.go has the names
//	make headline RESUME=1         # skip results of this machine and Kafka from the last 24 hours
//	make headline BASELINE=./old   # also print the ratios to this build, which are not stored
//	make headline-render           # only rewrite the table and the chart
//
// In the replay, Odradek reads from the disk first in each round, which can count against it on a
// virtual machine. The mixed load has not been measured with clients on other machines.
//
// Read benchmarks.go first, then figures.go.
//
// # Where Odradek's CPU time goes
//
// These shares are from separate runs with `perf record`, on two cores of a 2.0 GHz Skylake Xeon.
//
//	bulk         page cache writes about 33%, socket reads 16%, checksums 10%, flushes 8%
//	latency      socket sends 25%, sleeping and waking in epoll 22%, submitting disk writes 14%
//	tls-produce  the kernel 40%, AES-GCM 14%, validation 14%
//	tls-consume  the kernel 53%, AES-GCM 24%
//	tail-1000    validation 19%, segment writes 18%, the kernel's page allocation 16%
//	tail-10000   the kernel 40%; fdatasync 12%, checkpoints 10%
//
// These rough shares are from one short run with --profile, on a busy AMD EPYC.
//
//	replay       from disk: system calls 80%
//	lz4          system calls 55%, decompression and validation 25%
//	zstd, gzip   decompression and validation 60%, system calls 30%
//
// In latency, a request causes 10 to 13 wake-ups on the three nodes. Some only pass it from its
// connection's shard to its partition's.
//
// Both brokers decompress each batch once to validate it, Kafka with C libraries for gzip and zstd.
// Batches shrink as a load spreads over more partitions, until the cost per batch dominates. With a
// limit of 20,000 file descriptors, tail-10000 also closes and reopens segments. Replication
// multiplies that cost: with --nodes 3 on the Xeon, the rows tail-100, tail-1000 and tail-10000
// took 9.5, 29 and 213 CPU seconds per GiB.
package main
